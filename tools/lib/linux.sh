# Ends a script on any system but Linux with glibc. Sourced first, and written for the Bash 3 of macOS.

if [[ $OSTYPE != linux* ]]; then
  printf '%s: needs Linux; on macOS use a Linux virtual machine (such as Lima) or the container image (docs/operators/containers.md), on Windows WSL 2\n' "${0##*/}" >&2
  exit 1
fi
if [[ $OSTYPE == *musl* ]]; then
  printf '%s: needs glibc, and this Linux has musl; use the container image (docs/operators/containers.md)\n' "${0##*/}" >&2
  exit 1
fi
