import { type Address, formatAddress, NineError, parseAddress } from "../../../9p/mod.ts";
import { type AuthMode, withUserFolder } from "../../users/mod.ts";

/** A listening address, and how it identifies its clients. */
export interface Listen {
  readonly address: Address;
  readonly users: AuthMode;
  /** A rename by wstat never replaces a file. */
  readonly strict: boolean;
}

const AUTH_MODES: readonly AuthMode[] = ["owner", "none", "trust"];
export const LOOPBACK = /^(localhost|127(\.\d{1,3}){3}|::1)$/;

/** The word that lets a listener be reached from other machines. */
const BEYOND = "beyond-loopback";

/**
 * `ADDRESS[,users=owner|none|trust][,strict][,beyond-loopback]`. The default for a unix socket is `users=owner`, for TCP
 * `users=none`. In ADDRESS, `\,` is a comma and `\\` a backslash: without that, an option with a slip in it would become
 * a part of a path. EINVAL with what to write instead.
 */
export function parseListen(text: string): Listen {
  const [dial, ...options] = splitListen(text);
  const address = parseAddress(withUserFolder(dial));
  let users: AuthMode = address.net === "unix" ? "owner" : "none";
  let strict = false;
  let beyond = false;
  for (const option of options) {
    const [key, value] = option.split("=");
    if (key === "users" && AUTH_MODES.includes(value as AuthMode)) users = value as AuthMode;
    else if (option === "strict") strict = true;
    else if (option === BEYOND) beyond = true;
    else {
      throw new NineError(
        "EINVAL",
        `${
          JSON.stringify(option)
        } is not a listener option: write users=owner, users=none, users=trust, strict or ${BEYOND}, and ` +
          "\\, for a comma in a path",
      );
    }
  }
  if (address.net === "tcp" && !LOOPBACK.test(address.host) && !beyond) {
    throw new NineError(
      "EINVAL",
      `${
        formatAddress(address)
      } can be reached from other machines, and 9P over TCP has neither passwords nor encryption: ` +
        `${WHO[users]}. Listen on 127.0.0.1, or write ${dial},users=${users},${BEYOND} to allow that`,
    );
  }
  return { address, users, strict };
}

/** The listener as `parseListen` takes it. */
export function formatListen({ address, users, strict }: Listen): string {
  const dial = formatAddress(address).replace(/[\\,]/g, "\\$&");
  const beyond = address.net === "tcp" && !LOOPBACK.test(address.host) ? `,${BEYOND}` : "";
  return `${dial},users=${users}${strict ? ",strict" : ""}${beyond}`;
}

/** The address, without its backslashes, and the options. */
function splitListen(text: string): string[] {
  const dial = /^(?:[^\\,]|\\[\\,])*/.exec(text)![0];
  const rest = text.slice(dial.length);
  if (rest.startsWith("\\")) {
    throw new NineError(
      "EINVAL",
      `${JSON.stringify(text)}: a backslash escapes a comma or another backslash, write \\\\ for a backslash`,
    );
  }
  return [dial.replace(/\\(.)/g, "$1"), ...rest.split(",").slice(1)];
}

const WHO: Record<AuthMode, string> = {
  owner: "anyone who connects can do everything that you can",
  none: "anyone who connects can read what permission bits allow to others",
  trust: "anyone who connects can claim to be any user, including root",
};
