import { resolve } from "node:path";
import { z } from "zod";
import type { WebSettings } from "../../../lib/io/http_client.ts";

/** `outbound:` of lux9.yaml. */
export const OUTBOUND = z.strictObject({
  // `verifyProxy` checks the URL, so that a node starts with a wrong one. The usual message would quote its password.
  proxy: z.string().max(4096, "must have at most 4096 characters").optional(),
  noProxy: z.array(
    z.string().regex(/^[\w.:/-]{1,255}$/, { error: ({ input }) => adviceForEntry(String(input)) }),
  ).max(256).optional(),
  certificates: z.array(z.strictObject({
    endpoint: z.string().max(300).refine(
      (text) => /^https:\/\/[^/@?#]+\/?$/.test(text) && URL.canParse(text),
      "must be https://HOST or https://HOST:PORT, without a path",
    ),
    file: z.string().min(1).max(4096),
  })).max(64).optional(),
}, {
  error: ({ code }) =>
    code === "invalid_type" ? "must be a map with proxy, noProxy or certificates" : undefined,
});

export type OutboundConfig = z.infer<typeof OUTBOUND>;

const NO_PROXY_RULE = "must be a host, a domain or a range such as 10.0.0.0/8";

/** The error for a refused entry of `noProxy`. For the forms that other programs take, it says what to write instead. */
function adviceForEntry(entry: string): string {
  if (entry.length > 255) return NO_PROXY_RULE;
  if (entry === "*") return "cannot be *: to use no proxy at all, remove outbound.proxy";
  const [, domain] = /^\*\.([\w.-]+)$/.exec(entry) ?? [];
  if (domain) return `cannot have a *: write ${domain}, which covers all its hosts`;
  const [, address] = /^\[([\da-f:.]+)\](:\d+)?$/i.exec(entry) ?? [];
  if (address) return `cannot have brackets: write ${address}`;
  if (/[,;]|\S\s+\S/.test(entry)) return "cannot be a list: give each host an entry of its own";
  const ascii = /^[\p{L}\p{N}.-]+$/u.test(entry) && URL.parse(`http://${entry}`)?.hostname;
  return ascii ? `must be in ASCII: write ${ascii}` : NO_PROXY_RULE;
}

export function webSettingsOf(
  home: string,
  { proxy, noProxy, certificates = [] }: OutboundConfig = {},
): WebSettings {
  return {
    proxy,
    noProxy,
    certificates: certificates.map(({ endpoint, file }) => ({
      origin: new URL(endpoint).origin,
      file: resolve(home, file),
    })),
  };
}
