// Loads the library for Jest, whose `require` loads no ES module unless Node is given an option.
// The package has no build step, so this rewrites the three forms that the sources use:
// `import { … } from`, `export { … } from` and `export { … }`, without `as` and without cycles.
"use strict";
// A test may have mocked the `fs` that `require` returns.
const { readFileSync } = process.getBuiltinModule("fs");
const { pathToFileURL } = require("node:url");

/** @type {Record<string, object>} */
const loaded = {};

/** @param {string} name */
function load(name) {
  if (loaded[name]) return loaded[name];
  const url = pathToFileURL(`${__dirname}/${name}`);
  const body = readFileSync(url, "utf8")
    .replace(/^export (\{[^}]*\}) from (".*");/gm, "import $1 from $2;\nexport $1;")
    .replace(/^import (\{[^}]*\}) from (".*");/gm, "const $1 = load($2);")
    .replace(/^export (\{[^}]*\});/gm, "Object.assign(exported, $1);");
  const exported = {};
  // Unlike `node:vm`, this keeps the globals of Jest's sandbox, such as a mocked `fetch`.
  new Function("load", "exported", `"use strict";${body}//# sourceURL=${url}`)(load, exported);
  return (loaded[name] = exported);
}

module.exports = load("./index.js");
