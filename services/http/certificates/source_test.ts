import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { parseHttpListen } from "../../../node/config/mod.ts";
import { authorityIn } from "./kept.ts";
import { certificateSource } from "./source.ts";

async function inYear<T>(year: number, act: () => Promise<T>): Promise<T> {
  const { now } = Date;
  Date.now = () => Date.UTC(year, 5);
  return await act().finally(() => Date.now = now);
}

for (const [made, used] of [[1970, 2030], [2045, 2030], [2027, 2048]]) {
  Deno.test(`an authority that was made in ${made} serves valid certificates in ${used}`, async () => {
    const folder = await Deno.makeTempDir();
    try {
      const source = certificateSource(parseHttpListen("10.0.0.9:8443,mesh-ca"), folder);
      const root = async () => new X509Certificate((await authorityIn(folder))!.cert);
      await inYear(made, source);
      const first = await root();
      const served = new X509Certificate((await inYear(used, source)).cert);
      const second = await root();
      for (const { validFrom, validTo } of [served, second]) {
        assert.ok(Date.parse(validFrom) < Date.UTC(used, 5) && Date.UTC(used, 5) < Date.parse(validTo));
      }
      assert.ok(served.verify(first.publicKey), "the authority keeps its key");

      await inYear(1970, certificateSource(parseHttpListen("10.0.0.9:8443,mesh-ca"), folder));
      assert.equal(
        (await root()).fingerprint256,
        second.fingerprint256,
        "a boot without a clock changes nothing",
      );
    } finally {
      await Deno.remove(folder, { recursive: true });
    }
  });
}
