import { Queen } from "queencell";
import { deliver, work } from "./mails.js";

await work(new Queen(), deliver, { timeoutSeconds: 60, stopTimeoutSeconds: 20 });
