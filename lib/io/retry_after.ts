/** `Retry-After` has seconds or a date (RFC 9110, 10.2.3). A date counts by the server's clock. */
export function retryAfterMsOf(headers: Headers): number | undefined {
  const said = headers.get("retry-after") ?? "";
  const nowMs = Date.parse(headers.get("date") ?? "") || Date.now();
  const ms = /^\d+$/.test(said) ? Number(said) * 1000 : Date.parse(said) - nowMs;
  return Number.isNaN(ms) ? undefined : Math.max(ms, 0);
}
