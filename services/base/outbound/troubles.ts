import { parseProxy, proxyOfEnvironment, whyNeverMatches } from "../../../lib/io/proxy_settings.ts";
import { type Config, refusal } from "../../../node/config/mod.ts";
import type { OutboundConfig } from "./settings.ts";

/**
 * Refuses a proxy that is new and cannot be used. An unusable one that is in force already must not block other changes.
 * Returns warnings about a changed `noProxy`.
 */
export function verifyProxy(
  now: OutboundConfig | undefined,
  next: Config & { outbound?: OutboundConfig },
): string[] {
  const { proxy, noProxy } = next.outbound ?? {};
  const parsed = proxy === undefined || proxy === now?.proxy
    ? undefined
    : parseProxy(proxy, "outbound.proxy");
  if (parsed instanceof Error) throw refusal(next, ["outbound", "proxy"], parsed);
  return String(noProxy) === String(now?.noProxy) ? [] : ignoredEntries(noProxy);
}

/** The faults of the settings in force, for the status. Like a plan, it shows no value. */
export function troublesOf({ proxy, noProxy }: OutboundConfig = {}): string[] {
  const proxies = proxy === undefined
    ? [proxyOfEnvironment("https:"), proxyOfEnvironment("http:")]
    : [parseProxy(proxy, "outbound.proxy")];
  const unusable = proxies.find((one) => one instanceof Error);
  const failing = unusable ? [`${unusable.message}. Requests that need it fail until it is corrected`] : [];
  return [...failing, ...ignoredEntries(noProxy)];
}

function ignoredEntries(noProxy: readonly string[] = []): string[] {
  return noProxy.flatMap((entry, i) => {
    const reason = whyNeverMatches(entry);
    return reason ? `Entry ${i + 1} of outbound.noProxy has no effect: ${reason}` : [];
  });
}
