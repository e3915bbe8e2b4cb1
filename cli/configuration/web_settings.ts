import { z } from "zod";
import type { WebSettings } from "../../lib/io/http_client.ts";
import { checkedYaml } from "../../lib/yaml/mod.ts";
import { CONFIG_BYTES_MAX, configFileOf, readConfigText } from "../../node/config/schema/config_file.ts";
import { reasonOf } from "../../os/mod.ts";
import { OUTBOUND, webSettingsOf } from "../../services/outbound/settings.ts";
import { homePath } from "../home.ts";
import { visible, warn } from "../output.ts";

/** `outbound:` of the home, for the requests that a command makes itself. A broken home must not prevent a restore. */
export function webSettingsIn(option: string | undefined): WebSettings {
  try {
    const home = homePath(option);
    const file = configFileOf(home);
    const { value } = checkedYaml(
      z.object({ outbound: OUTBOUND.optional() }),
      readConfigText(file),
      file,
      CONFIG_BYTES_MAX,
    );
    return webSettingsOf(home, value.outbound);
  } catch (thrown) {
    warn(visible(`No proxy or certificate from lux9.yaml is used: ${reasonOf(thrown)}`));
    return {};
  }
}
