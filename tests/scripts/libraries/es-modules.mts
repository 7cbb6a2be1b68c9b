// Links the package as a browser does: only ES modules, by relative URLs.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { SourceTextModule } from "node:vm";

const entry = new URL("index.js", import.meta.resolve("queencell")).href;
const modules: Record<string, SourceTextModule> = {};
const load = (name: string) =>
  (modules[name] ??= new SourceTextModule(readFileSync(new URL(name, entry), "utf8")));

const library = load(entry);
await library.link(load);
await library.evaluate();
assert.equal(typeof Reflect.get(library.namespace, "Queen"), "function");
