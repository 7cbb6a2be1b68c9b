// The entry for Node itself, which the conditions in package.json choose.
import { nodeClient } from "./http-node.js";
import { Transport } from "./transport.js";

Transport.client = nodeClient;

export * from "./index.js";
