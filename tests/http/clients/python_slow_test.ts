import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { skipUnless } from "../../support/skip.ts";
import { expect } from "../requests.ts";
import { HttpRig } from "../rig.ts";

const PACKAGES = join(import.meta.dirname!, "../../../.lux9/http-clients");
const INSTALLED = {
  isThere: () => existsSync(join(PACKAGES, "openapi_python_client")),
  reason:
    "openapi-python-client is missing: pip install --target .lux9/http-clients -r tests/http/clients/requirements.txt",
};

Deno.test("the OpenAPI document validates, a client generated from it works, and so does tuspy", async ({ name }) => {
  if (!skipUnless(name, INSTALLED)) return;
  await using rig = await HttpRig.start({ data: "folder" });
  const cwd = rig.node.home;
  async function python(...words: string[]): Promise<void> {
    const env = { PYTHONPATH: `${PACKAGES}:${cwd}`, NO_PROXY: "127.0.0.1" };
    const args = ["-sKILL", "180", "python3", ...words];
    const { success, stdout, stderr } = await new Deno.Command("timeout", { args, cwd, env }).output();
    assert.ok(success, new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr));
  }
  await Deno.writeTextFile(
    `${cwd}/api.json`,
    await expect(200, rig.fetch("/api/openapi.json", { token: null })),
  );
  await python("-m", "openapi_spec_validator", "api.json");
  const config = {
    post_hooks: [],
    content_type_overrides: { "application/offset+octet-stream": "application/octet-stream" },
  };
  await Deno.writeTextFile(`${cwd}/config.json`, JSON.stringify(config));
  const flags =
    "--path=api.json --config=config.json --meta=none --output-path=lux9_client --fail-on-warning";
  await python("-m", "openapi_python_client", "generate", ...flags.split(" "));
  await python(join(import.meta.dirname!, "use_generated.py"), rig.url, rig.token);
});
