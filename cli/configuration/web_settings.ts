import { z } from "zod";
import type { WebSettings } from "../../lib/io/http_client.ts";
import { checkedYaml } from "../../lib/yaml/mod.ts";
import { CONFIG_BYTES_MAX, configFileOf, readConfigText } from "../../node/config/schema/config_file.ts";
import { NineError, reasonOf } from "../../os/mod.ts";
import { OUTBOUND, webSettingsOf } from "../../services/base/outbound/settings.ts";
import { homePath } from "../base/home.ts";
import { visible, warn } from "../base/output.ts";

/** Other keys may be wrong, unless they look like a misspelt `outbound`. */
const NO_PROXY_INSIDE = z.unknown().refine(
  (value) => typeof (value as { proxy?: unknown } | null)?.proxy !== "string",
  "has a proxy, which belongs under outbound",
);

/**
 * `outbound:` of the home, for the requests that a command makes itself. A broken home must not prevent a restore, unless
 * the requests could then go past its proxy.
 */
export function webSettingsIn(option: string | undefined): WebSettings {
  let text = "";
  try {
    const home = homePath(option);
    const file = configFileOf(home);
    text = readConfigText(file);
    const { value } = checkedYaml(
      z.object({ outbound: OUTBOUND.optional() }).catchall(NO_PROXY_INSIDE),
      text,
      file,
      CONFIG_BYTES_MAX,
    );
    return webSettingsOf(home, value.outbound);
  } catch (thrown) {
    if (/^[^#\n]*\bproxy["']?\s*:/im.test(text)) {
      const advice = "Correct the file, or pass --home with an empty folder to connect without its proxy";
      const message = `The proxy in lux9.yaml cannot be read: ${reasonOf(thrown)}. ${advice}`;
      return { unknownProxy: new NineError("EINVAL", message) };
    }
    warn(visible(`No proxy or certificate from lux9.yaml is used: ${reasonOf(thrown)}`));
    return {};
  }
}
