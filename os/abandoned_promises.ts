/** How a report on standard error begins. */
export const ABANDONED = "lux9: internal error in a background task";

/**
 * Reports a rejected promise that nothing waits for, and lets this isolate go on. Deno would end it, and with it every client's
 * work, for the fault of one connection.
 */
export function surviveAbandonedPromises(): void {
  let last: string | undefined;
  addEventListener("unhandledrejection", (event) => {
    event.preventDefault();
    // The message may quote a peer or a file name.
    const text = Deno.inspect(event.reason).replace(/[^\P{Cc}\n]/gu, "?");
    if (text !== last) console.error(`${ABANDONED}: ${text}`);
    last = text;
  });
}
