import assert from "node:assert/strict";
import { inFolder } from "../../tests/support/lux9_command.ts";
import { webSettingsIn } from "./web_settings.ts";

Deno.test("a command does not go past a proxy whose key is misspelt", () =>
  inFolder(async (home) => {
    const refusalFor = async (yaml: string) => {
      await Deno.writeTextFile(`${home}/lux9.yaml`, yaml);
      return webSettingsIn(home).unknownProxy?.message ?? "";
    };
    assert.match(await refusalFor("outbond: {proxy: http://p:3128}"), /outbond.*belongs under outbound/);
    assert.match(await refusalFor("outbound: {Proxy: http://p:3128}"), /cannot be read/);
    assert.equal(await refusalFor("outbound: {proxy: http://p:3128}\nmounst: []"), "");
  }));
