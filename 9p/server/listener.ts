import type { User } from "./file_server.ts";
import type { Message } from "../wire/messages.ts";
import type { Request } from "./request.ts";
import type { Session } from "./session.ts";

/** The settings that a listening socket applies to its sessions. */
export interface Listener {
  /** For messages and events: `unix!/run/…/9p`, `tcp!127.0.0.1!5640`. */
  readonly address: string;
  /** The user of a session that claims this name and number (`nUname` is ~0 if none was given), or EPERM. */
  identify(uname: string, nUname: number): User;
  /** Renaming onto an existing name by wstat is an error, as the manual says, instead of replacing it (rule R34). */
  readonly strict: boolean;
  /** The reason to send with an error in 9P2000.L. Only for a connection whose client is known to be Lux9's. */
  explain?(thrown: unknown): string;
  /** Its client sends the flags of 9P2000 in 9P2000.L too (../flags_in_mode.ts). */
  readonly takesFlags?: boolean;
  /** For a connection from another node: answers the messages by which that node caches this tree. */
  serveLeases?(session: Session): LeaseServer;
}

/** Answers one session's messages of `LEASES_VERSION`. Each method writes its own reply. */
export interface LeaseServer {
  look(message: Message<"Tlook">, request: Request): Promise<void>;
  news(message: Message<"Tnews">, request: Request): Promise<void>;
  close(): void;
}
