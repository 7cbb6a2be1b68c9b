# Exits with an error on any system but Linux with glibc. It is sourced first, and must work in macOS's Bash 3.

if [[ $OSTYPE != linux* ]]; then
  printf '%s: needs Linux; on macOS use a Linux virtual machine (such as Lima), on Windows WSL 2; for a cell to develop with, run: docker build -t queen-cell-dev . && docker run --rm -p 127.0.0.1:6711:6711 queen-cell-dev (docs/developers/local-cell.md)\n' "${0##*/}" >&2
  exit 1
fi
if [[ $OSTYPE == *musl* ]]; then
  printf '%s: needs glibc, and this Linux has musl; for a cell to develop with, run: docker build -t queen-cell-dev . && docker run --rm -p 127.0.0.1:6711:6711 queen-cell-dev (docs/developers/local-cell.md)\n' "${0##*/}" >&2
  exit 1
fi
