import { configureWeb, type WebSettings } from "../../../lib/io/http_client.ts";
import { refusal } from "../../../node/config/mod.ts";
import { type Change, declareService } from "../../../node/service/declaration.ts";
import { OUTBOUND, type OutboundConfig, webSettingsOf } from "./settings.ts";
import { troublesOf, verifyProxy } from "./troubles.ts";

const loadRoots = (): Promise<typeof import("../../../lib/io/trusted_roots.ts")> =>
  import(import.meta.resolve("../../../lib/io/trusted_roots.ts"));

/** `outbound:` has the proxy and the certificates for the node's HTTP requests, as to buckets and for notifications. */
export const outbound = declareService({
  name: "outbound",
  keys: { outbound: OUTBOUND.optional() },
  start({ home, config }) {
    let settings: OutboundConfig | undefined;
    let troubles: string[] = [];

    function apply({ outbound }: { outbound?: OutboundConfig }): void {
      settings = outbound;
      troubles = troublesOf(outbound);
      configureWeb(() => Promise.resolve(webSettingsOf(home, outbound)));
    }

    apply(config);
    return {
      apply,
      /** For a Worker that makes requests itself. */
      webSettings: (): WebSettings => webSettingsOf(home, settings),
      status: () => troubles.length > 0 ? { outboundTrouble: troubles.join("; ") } : {},
      async verify(next) {
        const changes = changesOf(settings, next.outbound);
        // A file that has gone missing must not block other changes.
        if (changes.length === 0) return changes;
        const warnings = verifyProxy(settings, next);
        for (const [i, { file }] of webSettingsOf(home, next.outbound).certificates?.entries() ?? []) {
          await (await loadRoots()).readCertificates(file).catch((thrown) => {
            throw refusal(next, ["outbound", "certificates", i], thrown);
          });
        }
        return warnings.length > 0 ? changes.with(0, { ...changes[0], warnings }) : changes;
      },
    };
  },
});

/** Plans end up in logs, so they show no value. */
function changesOf(now: OutboundConfig = {}, next: OutboundConfig = {}): Change[] {
  const names = Object.keys({ ...now, ...next }) as (keyof OutboundConfig)[];
  return names.filter((name) => JSON.stringify(now[name]) !== JSON.stringify(next[name])).map(
    (name): Change => {
      const setting = now[name] === undefined ? "add" : "change";
      const action = next[name] === undefined ? "remove" : setting;
      return { key: "outbound", action, text: `${action} ${name}` };
    },
  );
}
