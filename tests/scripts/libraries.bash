# shellcheck shell=bash disable=SC2034,SC2154
# Installs the job libraries as a tenant does, and reads examples out of the manual. Loaded after cells.bash.

PYTHON_LIBRARY_NEEDS=(aiohttp==3.14.5 certifi==2026.10.19.post1)

# install_libraries [CURL-OPTION…]: downloads both packages from the shared cell, and installs them into the new folder APP. The
# interpreter in PYTHON_TOOLS has the library's dependencies, and programs in APP also find the packages of NODE_TOOLS.
install_libraries() {
  local libraries file
  PYTHON_TOOLS=$(installed with_pip "${PYTHON_LIBRARY_NEEDS[@]}" httpx==0.29.0 gevent==26.9.0 flit_core==4.2.0 opentelemetry-api==1.46.2)/bin
  NODE_TOOLS=$(installed with_npm typescript@7.1.2 @types/node@26.6.13 openapi-fetch@0.17.0 @opentelemetry/{api@1.10.0,context-async-hooks@3.2.0,core@3.2.0})/node_modules
  export APP=$BATS_FILE_TMPDIR/app PYTHON_TOOLS NODE_TOOLS PIP_DISABLE_PIP_VERSION_CHECK=1
  mkdir -- "$APP"
  ln -s -- "$NODE_TOOLS" "$BATS_FILE_TMPDIR/node_modules"
  libraries=$(setting QUEENCELL_PROXY_URL)/console/libraries
  for file in $(curl -fsS "$@" "$libraries/index.json" | jq -r '.[]'); do curl -fsS "$@" -o "$APP/$file" "$libraries/$file"; done
  "$PYTHON_TOOLS/pip" -q install --no-index --no-deps --target "$APP" "$APP"/*.whl
  with_npm "$APP" --offline "$APP"/*.tgz
}

# blocks LANGUAGE [BEFORE AFTER]: the code in that language of the page on standard input. BEFORE and AFTER enclose each
# block but the first.
blocks() {
  awk -v fence="\`\`\`$1" -v before="${2:-}" -v after="${3:-}" '
    $0 == fence {inside = 1; if (count++ && before) print before; next}
    inside && $0 == "```" {inside = 0; if (count > 1 && after) print after}
    inside'
}
