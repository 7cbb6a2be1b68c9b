# Applies the caps: one CPU limit and one memory limit for the whole cell. They are enforced by systemd, by cgroups that
# the scripts create, or not at all. `cell.jar` reads and writes the kernel's files.

CELL_CPUS_DEFAULT=2
CELL_MEM_DEFAULT=8
# Below these the five processes don't fit; `cell.jar plan` is tested down to them.
CELL_CPUS_MIN=0.5
CELL_MEM_MIN=1
CELL_CPUS_MAX=1024
CELL_MEM_MAX=4096

# default_cpus and default_mem: what a cell gets when nobody says; less on a smaller machine.
default_cpus() { printf '%d\n' "$(($(nproc) < CELL_CPUS_DEFAULT ? $(nproc) : CELL_CPUS_DEFAULT))"; }
default_mem() {
  # Three quarters of the machine, in halves of a GiB.
  local halves=$(($(thousandths "$(machine_mem_gib)") * 3 / 2000))
  if ((halves > 2 * CELL_MEM_DEFAULT)); then halves=$((2 * CELL_MEM_DEFAULT)); fi
  if ((halves < 2 * CELL_MEM_MIN)); then halves=$((2 * CELL_MEM_MIN)); fi
  plain_number "$((halves * 5))e-1"
}

# offer_cap: has systemd take the cap where it can and may; else `cell.jar prepare` tries control groups.
offer_cap() {
  QUEENCELL_CAP='' CAP_WHY='' QUEENCELL_CGROUP=''
  # A supervisor that holds the tenants' port can't hand it to systemd.
  if [[ $QUEENCELL_CAP_WANTED == @(auto|systemd) && ${PORT_HELD:-}/${BACKEND:-} != 1/supervised ]]; then
    if systemd_usable; then
      QUEENCELL_CAP=systemd
      systemd_apply_caps
      QUEENCELL_CGROUP=$(sd show --property=ControlGroup --value "$(systemd_slice)")
      QUEENCELL_CGROUP=${QUEENCELL_CGROUP#/}
    elif [[ $QUEENCELL_CAP_WANTED == systemd ]]; then
      die "--cap systemd can't be used here: $CAP_WHY"
    fi
  fi
  QUEENCELL_CAP_WHY=$CAP_WHY
}

# apply_caps: other numbers for a cap that is in use.
apply_caps() {
  local out made=''
  if [[ $QUEENCELL_CAP == systemd ]]; then systemd_apply_caps && made=--made; fi
  out=$(tools_jar cgroup caps --name "$QUEENCELL_CGROUP" --cpus "$QUEENCELL_CELL_CPUS" --mem "$QUEENCELL_CELL_MEM" $made 2>&1) || die "$out"
  note_capped
  STEP_NOTE="now $(caps_asked)"
}

note_capped() {
  QUEENCELL_CAPPED=true
  if [[ $QUEENCELL_CAP == none || $QUEENCELL_CELL_CPUS/$QUEENCELL_CELL_MEM == 0/0 ]]; then QUEENCELL_CAPPED=false; fi
}

remove_cap() {
  local out
  if [[ $QUEENCELL_CAP == systemd ]]; then
    systemd_remove
  elif [[ -e $(cgroup_join_list) ]]; then
    out=$(cell_jar cgroup remove --name "$QUEENCELL_SLICE" 2>&1) || note "$out"
    rm -f -- "$(cgroup_join_list)"
  fi
}

set_backend() { if [[ $QUEENCELL_CAP == systemd ]]; then BACKEND=systemd; else BACKEND=supervised; fi; }

caps_asked() { caps_text "$QUEENCELL_CELL_CPUS" "$QUEENCELL_CELL_MEM"; }

# caps_text CPUS MEM: as a person says it.
caps_text() {
  local cpus="$1 CPUs" mem="$2 GiB"
  case $1 in
    0) cpus='no cap on CPU' ;;
    1) cpus='1 CPU' ;;
  esac
  if [[ $2 == 0 ]]; then mem='no cap on memory'; fi
  printf '%s and %s' "$cpus" "$mem"
}
