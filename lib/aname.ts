import { NineError } from "../os/mod.ts";

/** For a file server with one tree: refuses an attach that names another. */
export function checkRootAname(aname: string): void {
  if (aname === "" || aname === "/") return;
  throw new NineError("ENOENT", `No tree ${JSON.stringify(aname)} is exported`);
}
