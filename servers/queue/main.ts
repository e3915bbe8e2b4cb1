/** The server `queue`: named, durable message queues. docs/reference/queue.md describes its files. */
import { type Context, type FileServer, numberOptions } from "lux9";
import { queueFiles } from "./files.ts";
import { Queues } from "./queues.ts";
import { LIMITS, Store } from "./store.ts";

let store: Store | undefined;

export default function queue({ stateFolder, owner, options }: Context): FileServer {
  store = new Store(stateFolder, numberOptions(options, LIMITS));
  return queueFiles(new Queues(store), owner) as FileServer;
}

export function stop(): void {
  store?.[Symbol.dispose]();
}
