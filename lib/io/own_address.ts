import { pause } from "../async/pause.ts";

const RETRY_MS = 2000;

/**
 * Whether this machine can listen on a host's address now. A LAN or VPN address is missing early in the boot and away from home,
 * a name may not resolve then, and IPv6 may be turned off. A port that is taken or forbidden is another matter, so any port is tried.
 */
export async function hasAddress(host: string): Promise<boolean> {
  try {
    // `Deno.listen` would block the isolate while it resolves a name.
    const isNumeric = /^[\d.]+$|:/.test(host);
    const hostname = isNumeric ? host : (await (await import("node:dns/promises")).lookup(host)).address;
    Deno.listen({ hostname, port: 0 }).close();
    return true;
  } catch {
    // Whatever the cause is, the caller asks again.
    return false;
  }
}

/**
 * Calls `open` once the machine has the address, and again until it succeeds or the signal aborts. `onFailure` gets the errors of
 * `open`. Never rejects.
 */
export async function openWhenPresent(
  host: string,
  signal: AbortSignal,
  open: () => void,
  onFailure: (thrown: unknown) => void,
): Promise<void> {
  while (!signal.aborted) {
    await pause(RETRY_MS, signal);
    if (signal.aborted || !await hasAddress(host) || signal.aborted) continue;
    try {
      return open();
    } catch (thrown) {
      onFailure(thrown);
    }
  }
}

/** The reason that is reported while a listener waits. */
export function missingAddressText(host: string): string {
  return `this machine does not have the address ${host} now. The listener opens as soon as it does`;
}

/** A listener of the configuration that is not open yet. */
export interface WaitingListener {
  readonly address: string;
  readonly reason: string;
}

/** For a field of `/status`. */
export function waitingText(listeners: readonly WaitingListener[]): string {
  return listeners.map(({ address, reason }) => `${address}: ${reason}`).join("; ");
}
