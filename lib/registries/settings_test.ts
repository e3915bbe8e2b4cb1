import assert from "node:assert/strict";
import { dirname } from "node:path";
import { parseNpmrc } from "./npm_config.ts";
import { indexSettings, npmSettings } from "./settings.ts";

async function withHome(files: Record<string, string>, body: (home: string) => Promise<void>): Promise<void> {
  const home = await Deno.makeTempDir({ prefix: "lux9-settings-" });
  try {
    for (const [path, text] of Object.entries(files)) {
      await Deno.mkdir(dirname(`${home}/${path}`), { recursive: true });
      await Deno.writeTextFile(`${home}/${path}`, text);
    }
    await body(home);
  } finally {
    await Deno.remove(home, { recursive: true });
  }
}

const NPM_FILES = {
  ".npmrc": "prefix=~/global\r\nregistry = https://user.invalid/npm ; ours\r\n; proxy=http://old.invalid\r\n",
  "global/etc/npmrc":
    'registry=https://global.invalid\nhttps-proxy=http://proxy.invalid\nca[]="A\\nB"\nca[]="C"\n//user.invalid/:_authToken=${TOKEN}',
};

Deno.test("npmSettings merges npm's files and variables in npm's order", () =>
  withHome(NPM_FILES, async (home) => {
    const env = { HOME: home, TOKEN: "t", PIP_CONFIG_FILE: "/dev/null", HTTPS_PROXY: "http://other.invalid" };
    const { variables, authorities, npmrc } = await npmSettings(undefined, env);
    assert.equal(variables.HTTPS_PROXY, "http://proxy.invalid");
    assert.equal(authorities, "A\nB\nC");
    assert.deepEqual([...npmrc], [["//user.invalid/:_authToken", "t"]]);
    const registry = async (more: Record<string, string>) =>
      (await npmSettings(undefined, { ...env, ...more })).variables.NPM_CONFIG_REGISTRY;
    assert.equal(await registry({ npm_config_registry: "https://env.invalid" }), "https://env.invalid/");
    assert.equal(
      await registry({ NPM_CONFIG_REGISTRY: "https://installed.invalid", LUX9_USERS_REGISTRY: "" }),
      "https://user.invalid/npm/",
    );
    await assert.rejects(
      registry({ npm_config_registry: "https://me:se/cret@host" }),
      /^(?!.*cret).*is not a URL/,
    );
  }));

const PIP_FILES = {
  ".pip/pip.conf": "[install]\nindex_url: https://a.invalid/simple\n[list]\nno-index = yes",
  ".config/pip/pip.conf":
    "[global]\nindex-url = https://lost.invalid\nproxy = http://proxy.invalid\nextra-index-url =\n  https://b.invalid\n  # none\n  https://c.invalid/",
  ".netrc": "machine b.invalid\n  login me\n  password p@ss\ndefault login other password other",
};

Deno.test("indexSettings reads pip's sections, lists and logins, and its proxy serves a machine without npm", () =>
  withHome(PIP_FILES, async (home) => {
    const { listings } = await indexSettings("x", { HOME: home });
    assert.deepEqual(listings.map(String), [
      "https://a.invalid/simple/x/",
      "https://me:p%40ss@b.invalid/x/",
      "https://c.invalid/x/",
    ]);
    assert.equal(
      (await npmSettings(undefined, { HOME: home })).variables.HTTPS_PROXY,
      "http://proxy.invalid",
    );
  }));

Deno.test("parseNpmrc does not hang on a long run of spaces", () => {
  const text = `a${" ".repeat(2_000_000)}b\nca[] = A\nca[] = B=`;
  assert.deepEqual([...parseNpmrc(text, {})], [["ca", "A\nB="]]);
});

Deno.test("indexSettings reads quotes, keywords as values and many empty lines in .netrc", async () => {
  const logins = [
    ['login me password "a \\"b"', "me:a%20%22b"],
    ["login default password machine", "default:machine"],
    ["login me password #1 # password old", "me:%231"],
    [`${"\n".repeat(2_000_000)}login me\ndefault password other`, "me"],
  ];
  for (const [text, login] of logins) {
    await withHome({ ...PIP_FILES, ".netrc": `machine b.invalid ${text}` }, async (home) => {
      const { listings } = await indexSettings("x", { HOME: home });
      assert.equal(listings[1].href, `https://${login}@b.invalid/x/`);
    });
  }
});
