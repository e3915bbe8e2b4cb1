/** The settings of notifications, and those that Lux9 reads from the files of other programs. */
import assert from "node:assert/strict";
import { netrcLogin } from "../../../lib/registries/netrc.ts";
import { parseNpmrc } from "../../../lib/registries/npm_config.ts";
import { parseSection } from "../../../lib/registries/pip_config.ts";
import { checkedYaml } from "../../../lib/yaml/mod.ts";
import { hasSyncthingSyntax, SyncthingRules } from "../../../services/folders/sync/ignore/syncthing_rules.ts";
import { NOTIFY } from "../../../services/notify/settings.ts";
import { ofText, type Parser } from "./parsers.ts";

export const SETTINGS: Readonly<Record<string, Parser>> = {
  "settings of notify": ofText(
    (text) => {
      const { url, heartbeatSeconds = 1 } = checkedYaml(NOTIFY, text, "f", 65536).value;
      if (url !== undefined) assert.match(new URL(url).protocol, /^https?:$/);
      assert.ok(heartbeatSeconds >= 1 && heartbeatSeconds <= 86_400);
    },
    "url: https://a.invalid/b\ncommand: mail ann\nafterSeconds: 15m\n",
    "heartbeat: http://a.invalid\nheartbeatSeconds: 60\n",
  ),
  "settings of npm": ofText(
    (text) => parseNpmrc(text, { TOKEN: "t" }),
    'registry = https://a.invalid ; ours\r\nca[]="A\\nB"\n//a.invalid/:_authToken=${TOKEN}${MORE?}\n',
  ),
  "settings of pip": ofText(
    (text) => parseSection(text, "global"),
    "[global]\nindex_url: https://a.invalid\n# c\nfind-links =\n  /a\n  /b\n[list]\nno-index = yes\n",
  ),
  "logins of .netrc": ofText((text) => {
    assert.equal(netrcLogin(text, "other.invalid"), undefined);
    encodeURIComponent(netrcLogin(text, "a.invalid")?.password ?? "");
  }, '# c\nmachine a.invalid\n  login ann password "a \\"b"\r\ndefault login b password c\n'),
  "ignore files of Syncthing": ofText((text) => {
    hasSyncthingSyntax(text);
    const files = new Map([[".stignore", text], ["more", "/tax"]]);
    const rules = new SyncthingRules(".stignore", (path) => files.get(path));
    assert.ok(rules.excludes("a/b/c.o") || rules.unreadable === undefined);
  }, "// c\n#include more\n!(?i)/A/**/k?\n(?d)*.{o,{a,b}}\r\n[a-c]\\*/\n"),
};
