/**
 * Finds an unencoded `#` in a request line. hyper drops it with all that follows, so `DELETE /a/#b` would delete `/a`. Only
 * the first line of a connection without TLS can be seen: once hyper has the socket, nobody reads before it.
 * Seeing the other lines would take a relay in JavaScript for all traffic, while this peek takes 3 µs.
 */
import { c, MSG_DONTWAIT, MSG_PEEK } from "../../os/libc/mod.ts";

const peeked = new Uint8Array(8192);
const decoder = new TextDecoder();
/** Reading the wrong file harms nothing, and clients may rely on that. */
const CHANGE_WITH_FRAGMENT = /^(?!GET |HEAD |OPTIONS |PROPFIND )[A-Z]+ [^\s#]*#/;

/** Whether the unread bytes of a new connection begin a request that changes something, and whose target has a fragment. */
export function beginsWithFragment(conn: Deno.Conn): boolean {
  const fd = descriptorIn(conn);
  const count = fd === undefined ? 0 : c.recv(fd, peeked, peeked.length, MSG_PEEK | MSG_DONTWAIT);
  return count > 0 && CHANGE_WITH_FRAGMENT.test(decoder.decode(peeked.subarray(0, count)));
}

/** Deno keeps the number under a symbol of its own. Searching the descriptors by address would cost each connection 70 µs. */
function descriptorIn(conn: Deno.Conn): number | undefined {
  const key = Object.getOwnPropertySymbols(conn).find(({ description }) =>
    description === "Deno.internal.fd"
  );
  return key && Reflect.get(conn, key);
}
