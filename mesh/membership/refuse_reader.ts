import { NineError } from "../../os/mod.ts";

/** Throws EACCES for a reader, which is about to be given a right to change something. */
export function refuseReader({ name, role }: { readonly name: string; readonly role: string }): void {
  if (role !== "reader") return;
  throw new NineError(
    "EACCES",
    `${name} is a reader, and changes nothing on other nodes: let it only read, or run lux9 mesh role ${name} member`,
  );
}
