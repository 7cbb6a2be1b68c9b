// relay.mjs PORT TARGET: passes connections on between two ports of 127.0.0.1, so that a test can close one client's port.
import { connect, createServer } from "node:net";
import { pipeline } from "node:stream";

const [port, target] = process.argv.slice(2).map(Number);
const relay = createServer((client) => {
  pipeline(client, connect(target, "127.0.0.1"), client, () => {});
});
relay.listen(port, "127.0.0.1", () => console.log("listening"));
