/** Loads the client of the node's control files, which brings all of 9p. Short commands need it only for a failure's reason. */
export function loadControl(): Promise<typeof import("../../faces/client/control/mod.ts")> {
  return import(import.meta.resolve("../../faces/client/control/mod.ts"));
}
