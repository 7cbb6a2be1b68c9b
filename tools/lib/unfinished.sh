# Resumes an interrupted `up`. An `up` that is cut off by a kill, a hang-up or a reboot leaves the folder unfinished-up/ in
# the home. The folder holds the previous settings, which are restored if an `up` fails. The next `up` stops the processes
# that the interrupted one had started, and continues with its options.

# What an `up` changes before it knows that its options work.
UP_SETTINGS=(cell.env secrets/{pg,statepg}-external-password)

unfinished_up() { printf '%s/unfinished-up' "$QUEENCELL_HOME"; }

# settings_before: the folder with the cell.env of the last `up` that was finished.
settings_before() { if [[ -d $(unfinished_up) ]]; then unfinished_up; else printf '%s' "$QUEENCELL_HOME"; fi; }

# setting_of FOLDER NAME: QUEENCELL_NAME as the cell.env in that folder has it.
setting_of() (
  variable=QUEENCELL_$2
  if [[ $2 == HOME ]]; then variable=HOME_WRITTEN_IN; fi
  unset "$variable"
  if QUEENCELL_HOME=$1 load_cell_env; then printf '%s' "${!variable:-}"; fi
)

mark_unfinished_up() {
  local draft
  if [[ -d $(unfinished_up) ]]; then return 0; fi
  draft=$(unfinished_up).draft
  rm -rf -- "$draft"
  mkdir -m 0700 -- "$draft" "$draft/secrets"
  keep_settings "$draft"
  mv -- "$draft" "$(unfinished_up)"
  sync -d -- "$(unfinished_up)" "$QUEENCELL_HOME"
}

# keep_settings FOLDER
keep_settings() {
  local one
  for one in "${UP_SETTINGS[@]}"; do
    if [[ -f $QUEENCELL_HOME/$one ]]; then cp -p -- "$QUEENCELL_HOME/$one" "$1/$one" && sync -d -- "$1/$one"; fi
  done
}

# remove_mark FOLDER: renamed first, so that half a mark is never found.
remove_mark() {
  if [[ ! -d $1 ]]; then return 0; fi
  rm -rf -- "$1.draft"
  mv -- "$1" "$1.draft"
  sync -d -- "$QUEENCELL_HOME"
  rm -rf -- "$1.draft"
}

# restore_settings: the options of an `up` that failed are not remembered.
restore_settings() {
  local one
  if [[ ! -d $(unfinished_up) ]]; then return 0; fi
  for one in "${UP_SETTINGS[@]}"; do
    if [[ -f $(unfinished_up)/$one ]]; then cp -p -- "$(unfinished_up)/$one" "$QUEENCELL_HOME/$one"; else rm -f -- "$QUEENCELL_HOME/$one"; fi
  done
  remove_mark "$(unfinished_up)"
}

# refuse_missing_data: a data folder that has held a database is empty when its disk is not mounted.
refuse_missing_data() {
  local name before
  before=$(settings_before)
  # The plan is written down once the databases are made.
  if [[ -z $(setting_of "$before" PLANNED_CPUS) ]]; then return 0; fi
  for name in $(own_servers); do
    if [[ -f $QUEENCELL_HOME/$name/PG_VERSION || $(setting_of "$before" "${name^^}_MODE") == external ]]; then continue; fi
    die "$QUEENCELL_HOME/$name has held a database of this cell and has none now; is its disk mounted? If the data is permanently lost, restore a backup into another home. Without a backup, down --purge deletes the rest of the cell, with all tenants and secrets" \
      "$(quoted ls -la "$QUEENCELL_HOME/$name/")"
  done
}
