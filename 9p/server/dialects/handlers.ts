import type { Dialect } from "../../wire/field.ts";
import { LEASES, MESSAGES, PAGED } from "../../wire/messages.ts";
import { classic } from "./classic.ts";
import { common } from "./common.ts";
import { linux } from "./linux.ts";
import { linuxLocks } from "./linux_locks.ts";
import { paged } from "./paged.ts";
import type { Handler, Handlers, HandlerTables } from "../session.ts";

/** Only a session that has a lease server can decode these messages. */
const leases: Handlers<"Tlook" | "Tnews"> = {
  Tlook: (session, message, request) => session.leases!.look(message, request),
  Tnews: (session, message, request) => session.leases!.news(message, request),
};

/** There is a handler for every request that a dialect has. */
export const HANDLERS: HandlerTables = {
  "9P2000": byType("9P2000"),
  "9P2000.u": byType("9P2000.u"),
  "9P2000.L": byType("9P2000.L"),
};

function byType(dialect: Dialect): HandlerTables[Dialect] {
  const handlers: Record<string, unknown> = {
    ...common,
    ...classic,
    ...linux,
    ...linuxLocks,
    ...paged,
    ...leases,
  };
  const table: (Handler<never> | undefined)[] = Array.from({ length: 256 }, () => undefined);
  for (const [name, { type, dialects }] of Object.entries(MESSAGES)) {
    if (name.startsWith("T") && (dialects === PAGED || dialects === LEASES || dialects.includes(dialect))) {
      table[type] = handlers[name] as Handler<never>;
    }
  }
  return table;
}
