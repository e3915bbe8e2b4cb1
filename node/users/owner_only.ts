import { type Call, NineError } from "../../9p/mod.ts";
import type { CtlFile } from "../../servers/ctl/mod.ts";

/** A file that only the owner may read. */
export function readable(text: () => string | Promise<string>): CtlFile {
  return {
    mode: 0o400,
    text(call) {
      checkOwner(call);
      return text();
    },
  };
}

/** Reasons may quote any file's name, and a command affects all users. */
export function checkOwner({ user }: Call): void {
  if (user.standing !== "owner" || user.scopes !== undefined) {
    throw new NineError("EACCES", "Only the node's owner may use this file, and not by a token with scopes");
  }
}
