import { resolve } from "node:path";
import { z } from "zod";
import type { WebSettings } from "../../lib/io/http_client.ts";

/** `outbound:` of lux9.yaml. */
export const OUTBOUND = z.strictObject({
  // `verifyProxy` checks the URL, so that a node starts with a wrong one. The usual message would quote its password.
  proxy: z.string().max(4096, "must have at most 4096 characters").optional(),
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
