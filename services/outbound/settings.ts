import { resolve } from "node:path";
import { z } from "zod";
import type { WebSettings } from "../../lib/io/http_client.ts";

// The usual message quotes a wrong value, and this one may have a password.
const NO_PROXY_URL = "must be a URL that begins with http://, https://, socks5:// or socks5h://";

/** `outbound:` of lux9.yaml. */
export const OUTBOUND = z.strictObject({
  proxy: z.string().max(4096)
    .refine((text) => /^(https?|socks5h?):\/\/[!-~]+$/.test(text) && URL.canParse(text), NO_PROXY_URL)
    .optional(),
  noProxy: z.array(
    z.string().regex(/^[\w.:/-]{1,255}$/, "must be a host, a domain or a range such as 10.0.0.0/8"),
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
