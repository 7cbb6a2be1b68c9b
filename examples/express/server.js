import { Queen } from "queencell";
import { createApp } from "./app.js";

createApp(new Queen()).listen(Number(process.env.PORT ?? 8000), "127.0.0.1");
