# The cgroups of a cell's units. `cell.jar` creates them. This file only moves a process into its cgroup, because that
# must happen before the process executes its program.

# unit_cpu_weight NAME: who runs first while processes compete for a CPU. Every request waits for the proxy and for
# PostgreSQL, so neither should queue behind the broker's compiler or the tenant state's bookkeeping.
unit_cpu_weight() {
  case $1 in
    proxy | pg) printf 400 ;;
    broker) printf 100 ;;
    *) printf 25 ;;
  esac
}

# `UNIT FILE` lines: where a process writes its number to join the unit's group.
cgroup_join_list() { printf '%s/conf/cgroup.join' "$QUEENCELL_HOME"; }

# cgroup_procs_files UNIT: the files that a process joins the unit's group with; none uncapped.
cgroup_procs_files() {
  local unit file
  if [[ $QUEENCELL_CAP != cgroup ]]; then return 0; fi
  while read -r unit file; do
    if [[ $unit == "$1" ]]; then printf '%s\n' "$file"; fi
  done <"$(cgroup_join_list)"
}

# cgroup_weigh UNIT: gives the unit's group its CPU weight. Version 1 counts 1024 where version 2 counts 100.
cgroup_weigh() {
  local file weight
  weight=$(unit_cpu_weight "$1")
  while read -r file; do
    if [[ -w ${file%/*}/cpu.weight ]]; then printf '%d\n' "$weight" >"${file%/*}/cpu.weight"; fi
    if [[ -w ${file%/*}/cpu.shares ]]; then printf '%d\n' "$((weight * 1024 / 100))" >"${file%/*}/cpu.shares"; fi
  done < <(cgroup_procs_files "$1")
}

# cgroup_members UNIT: the pids in the unit's group. Version 2 lists a process of another pid namespace as 0.
cgroup_members() {
  local -a files
  mapfile -t files < <(cgroup_procs_files "$1")
  if ((${#files[@]} > 0)); then cat -- "${files[@]}" 2>/dev/null | sort -un || true; fi
}

# cgroup_pids UNIT: the members that are known to be ours, by a working directory in this home. Another home on the
# same ports has groups of the same names.
cgroup_pids() {
  local home='' pid place
  for pid in $(cgroup_members "$1"); do
    home=${home:-$(cd -- "$QUEENCELL_HOME" && pwd -P)}
    if place=$(as_account readlink -- "/proc/$pid/cwd" 2>/dev/null) && [[ $place/ == "$home"/* ]]; then printf '%s\n' "$pid"; fi
  done
}
