/** The values of mod.ts that the state Worker needs. Its start delays a change, so it loads nothing of the main isolate's side. */
export { FRAME, LEFT_EXCHANGE } from "./exchange_port.ts";
export { COPY_DAYS, STATEMENT_SEC } from "./messages.ts";
export { now } from "./now.ts";
export type { StateCalls } from "./messages.ts";
export { looksSynced, placesOf, type SyncedFolder } from "./folder_file.ts";
