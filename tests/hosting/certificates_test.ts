import assert from "node:assert/strict";
import { exists } from "../../os/mod.ts";
import { mustRun, which } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { ROOT } from "../support/privileges.ts";

const MAKE_CERTIFICATES = `
new="openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2"
$new -keyout ca.key -out ca.crt -subj /CN=authority
$new -keyout key -out cert -subj /CN=api -CA ca.crt -CAkey ca.key -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:false`;
/** As update-ca-certificates does it, with a link to a folder that no server may read. */
const INSTALL = `mount -t tmpfs none /etc/ssl/certs
cp "$0/ca.crt" /etc/ssl/certs/ca-certificates.crt
ln -s "$0/ca.crt" /etc/ssl/certs/0123abcd.0
exec "$@"`;
const SERVER = `import { files } from "lux9";
import { get } from "node:https";
export default ({ options: { url } }) => files({
  fetch: async () => String((await fetch(url)).status),
  https: () => new Promise((resolve, reject) => get(url, ({ statusCode }) => resolve(String(statusCode))).on("error", reject)),
});`;

const canRun = ROOT.isThere() && which("openssl") && exists("/etc/ssl/certs");
interopTest(
  "a server trusts the system's certificate authorities",
  canRun ? undefined : "needs root and openssl",
  () =>
    inFolder(async (folder) => {
      await mustRun("sh", ["-ec", MAKE_CERTIFICATES], { cwd: folder });
      const [key, cert] = ["key", "cert"].map((name) => Deno.readTextFileSync(`${folder}/${name}`));
      await using api = Deno.serve(
        { hostname: "127.0.0.1", port: 0, key, cert, onListen() {} },
        () => new Response(),
      );
      const address = `127.0.0.1:${api.addr.port}`;
      Deno.writeTextFileSync(`${folder}/main.ts`, SERVER);
      const s = {
        module: `${folder}/main.ts`,
        options: { url: `https://${address}/` },
        grants: { connect: [address] },
      };
      await using node = await TestNode.start({
        yaml: JSON.stringify({ servers: { s } }),
        before: ["unshare", "--mount", "sh", "-ec", INSTALL, folder],
      });
      for (const name of ["fetch", "https"]) {
        assert.equal(await node.asOwner((client) => client.get(client.root, "srv", "s", name)), "200");
      }
    }),
);
