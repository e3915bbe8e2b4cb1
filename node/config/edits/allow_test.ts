import assert from "node:assert/strict";
import { parseAddressRange } from "../schema/address_range.ts";
import { parseConfig } from "../schema/config.ts";
import { grantedIn, withdrawnIn } from "./allow.ts";

Deno.test("grantedIn adds rights, and withdrawnIn takes exactly the named ones", () => {
  let text = grantedIn("# mine\n", "alpha", { net: ["*:443", "[::1]:22"], cpu: true });
  text = grantedIn(text, "alpha", { net: ["*:443"], dev: { meter: "read" } });
  text = grantedIn(text, "007", { listen: ["127.0.0.1:80"] });
  text = grantedIn(text, "007", { cpu: true });
  assert.deepEqual(parseConfig(text).allow, {
    alpha: { net: ["*:443", "[::1]:22"], cpu: true, dev: { meter: "read" } },
    "007": { listen: ["127.0.0.1:80"], cpu: true },
  });
  text = withdrawnIn(text, "alpha", { net: ["*:443"], dev: [] });
  assert.deepEqual(parseConfig(text).allow!.alpha, { net: ["[::1]:22"], cpu: true });
  assert.throws(
    () => withdrawnIn(text, "alpha", { net: ["*:80"] }),
    /not allowed --net \*:80, but \[::1\]:22/,
  );
  assert.throws(() => withdrawnIn(text, "constructor", { cpu: true }), /not allowed --cpu/);
  text = withdrawnIn(text, "alpha", { net: [], cpu: true });
  assert.equal(withdrawnIn(text, "007", { listen: [], cpu: true }), "# mine\n");
});

Deno.test("parseAddressRange takes hosts, ranges and ports, and nothing ambiguous", () => {
  const parsed = (text: string) => Object.values(parseAddressRange(text)!).join(" ");
  assert.equal(parsed("127.0.0.1:5432"), "127.0.0.1 32 5432 5432");
  assert.equal(parsed("10.0.0.0/8:80-90"), "10.0.0.0 8 80 90");
  assert.equal(parsed("[fd00::]/64:*"), "fd00:: 64 1 65535");
  assert.equal(parsed("DB.lan:1"), "db.lan 1 1");
  const wrong =
    "db 10.1:80 010.0.0.1:80 256.0.0.1:80 db/8:80 */0:80 10.0.0.0/33:80 [:::]:80 ::1:80 db:0 db:9-8 db:65536";
  for (const text of wrong.split(" ")) assert.equal(parseAddressRange(text), undefined, text);
  assert.throws(() => parseConfig("allow: {alpha: {net: [db]}}"), /lux9.yaml:1:23: .*must be HOST:PORT/);
});
