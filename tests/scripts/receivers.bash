# shellcheck shell=bash disable=SC2154
# Runs the receivers of the Python and TypeScript libraries in their frameworks. Loaded after examples.bash.

# install_receivers: Flask, Quart, Hono, Express, workerd and the Standard Webhooks libraries. Call it before the cell's
# certificate replaces the trusted ones.
install_receivers() {
  JUDGE_PYTHON=$(installed with_pip "${PYTHON_LIBRARY_NEEDS[@]}" httpx==0.29.0 standardwebhooks==1.4.2 flask==3.1.3 quart==0.23.1)/bin/python
  HONO_MODULES=$(installed with_npm express@5.3.0 hono@5.0.9 @hono/node-server@2.2.0 standardwebhooks@1.4.2)/node_modules
  WORKERD_MODULES=$(installed with_npm miniflare@5.20261225.1)/node_modules
  export JUDGE_PYTHON HONO_MODULES WORKERD_MODULES
}

new_secret() { printf 'whsec_%s' "$(openssl rand -base64 32)"; }

# call_receivers: starts the applications of libraries/receivers, and runs its tests.
call_receivers() {
  local port
  cp -R -- "$ROOT/tests/scripts/libraries/receivers" "$APP/"
  cd "$APP/receivers" || return
  ln -s -- "$HONO_MODULES" node_modules
  PORT=$(free_port_base) QUEEN_TARGET_SECRET=$(new_secret),$(new_secret)
  export PORT QUEEN_TARGET_SECRET PYTHONPATH=$APP
  in_background "$EXAMPLE_PYTHON" app.py "$PORT" $((PORT + 1)) >>printed
  in_background node app.mjs $((PORT + 2)) $((PORT + 3)) >>printed
  for port in "$PORT" $((PORT + 2)) $((PORT + 3)); do eventually 60 curl -s -o /dev/null "http://127.0.0.1:$port/"; done
  timeout 900 "$JUDGE_PYTHON" calls.py 3>&-
}
