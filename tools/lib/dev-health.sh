#!/usr/bin/env bash
# The health check of the development image: exits with 0 while a push with the cell's key succeeds.
# shellcheck source=/dev/null # checked on its own
source "${BASH_SOURCE[0]%/*}/prelude.sh"

is_dev_healthy || exit 1
