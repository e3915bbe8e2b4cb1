/** Host names in commands and in the node itself, against dnsmasq. confined_test.ts has `/net` and servers. */
import assert from "node:assert/strict";
import { Tree } from "../../9p/mod.ts";
import { LAUNCHER } from "../../os/mod.ts";
import type { MeshStatus } from "../../services/mesh/mod.ts";
import { newPaperKey } from "../../services/vaults/format/mod.ts";
import { which } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { startSshd } from "../net/sshd.ts";
import { CASES, NameLab, nameLabMissing } from "./name_lab.ts";
import { ADDRESS_URL, comesTo } from "./users.ts";

const lacking = ["curl", "socat", "ssh", "sshd", "bwrap"].find((program) => !which(program));
const missing = lacking ? `needs ${lacking}` : await nameLabMissing();
/** A connection to an address that has gone must first be noticed as dead. */
const RECONNECT_MS = 120_000;
const BUCKET_KEYS = ["AWS_ACCESS_KEY_ID=id", "AWS_SECRET_ACCESS_KEY=secret"];

interopTest("commands and nodes find hosts in DNS", missing, async (t) => {
  await using lab = await NameLab.start();
  const { folder } = lab;
  const ends = await lab.startEnds("far");
  await using _sshd = await startSshd(folder, "[::]:2222", lab.on("far"));
  lab.background("far", "socat", "TCP6-LISTEN:22,fork", "TCP6:[::1]:2222");
  await lab.sh(
    "near",
    `printf '%s\\n' "IdentityFile $1/key" "UserKnownHostsFile $1/hosts" 'StrictHostKeyChecking accept-new' \\
      >/etc/ssh/ssh_config`,
    folder,
  );
  await Deno.writeTextFile(`${folder}/paper`, await newPaperKey());

  // Both nodes listen on loopback, so the announced name is the only way between them. socat plays the router.
  const mesh = { listen: ["tcp!127.0.0.1!5641"], discover: false };
  lab.background("far", "socat", "TCP6-LISTEN:5642,fork", "TCP4:127.0.0.1:5641");
  lab.background("far", "socat", "TCP6-LISTEN:564,fork", `UNIX-CONNECT:${folder}/far/run/9p`);
  const far = await lab.startNode("far", {
    mesh: { ...mesh, announce: ["tcp!far.test!5642"] },
    export: [{ path: "/data", to: ["near"] }],
  });
  const near = await lab.startNode("near", {
    mesh,
    notify: { url: ADDRESS_URL },
    devices: { meter: { driver: "modbus", address: "far.test:502", registers: { last: { holding: 0 } } } },
  });
  await using tree = await Tree.dial(near.socket);
  await using farTree = await Tree.dial(far.socket);

  const lux9 = (home: string, ...words: string[]) => [LAUNCHER, "--home", home, ...words];
  async function ok(host: "near" | "far", words: string[]): Promise<string> {
    const { code, stdout, stderr } = await lab.try(host, ...words);
    assert.equal(code, 0, stdout + stderr);
    return stdout.trim();
  }
  const curl = (host: "near" | "far", ...words: string[]) => ok(host, ["curl", "-qsS", "-m10", ...words]);
  /** The far end is no bucket or repository, so the command fails. Its request must have come to the present address. */
  async function arrives(path: string, words: string[]): Promise<void> {
    const before = ends.text.length;
    const { stderr } = await lab.try("near", "env", ...BUCKET_KEYS, ...words);
    const hasArrived = () => ends.text.includes(`${lab.farAddress} ${path}`, before);
    await comesTo("arrived", () => Promise.resolve(hasArrived() ? "arrived" : stderr), 5000);
  }

  await ok("far", lux9(far.home, "mesh", "init", "lab", "--name", "far"));
  const invitation = await ok("far", lux9(far.home, "invite", "--uses", "9", "--role", "admin"));
  await ok("near", lux9(near.home, "join", invitation, "--name", "near"));
  await ok("near", lux9(near.home, "mesh", "allow", "far", "--net", "far.test:8000"));
  await ok("far", lux9(far.home, "mesh", "allow", "near", "--listen", "127.0.0.1:18002"));
  await ok("near", lux9(near.home, "import", "tcp!far.test!564", "/imported"));
  for (
    const forward of [
      lab.background("far", ...lux9(far.home, "forward", "--via", "near", "18000", "far.test:8000")),
      lab.background("far", ...lux9(far.home, "forward", "--via", "near", "--socks", "18001")),
      lab.background(
        "near",
        ...lux9(near.home, "forward", "--via", "far", "--reverse", "18002", "far.test:8000"),
      ),
    ]
  ) await forward.says(/^(Forwarding|SOCKS|lux9:)/);
  // The sandbox runs through all cases, and passes each line of port 18003 to curl.
  const sandboxed = ["socat", "-d", "-d", "TCP4-LISTEN:18003,fork", "SYSTEM:xargs -n1 curl -qsS -m10"];
  await lab.background("near", ...lux9(near.home, "exec", "--net", "--", ...sandboxed)).says(/listening/);
  const proxied = `${folder}/proxied`;
  await Deno.mkdir(proxied);
  await Deno.writeTextFile(
    `${proxied}/lux9.yaml`,
    "outbound: {proxy: 'http://far.test:8000', noProxy: [FAR.TEST]}",
  );

  const reaches = (ask: () => Promise<string>, ms?: number) => () => comesTo(lab.farAddress, ask, ms);
  let joined = 0;
  const users: Record<string, () => Promise<unknown>> = {
    "mesh.announce": reaches(async () => {
      const { members }: MeshStatus = JSON.parse(await tree.readText("/mesh/status.json"));
      assert.equal(members.find(({ name }) => name === "far")?.way, "direct");
      return await tree.readText("/n/far/data/address");
    }, RECONNECT_MS),
    "lux9 import": reaches(() => tree.readText("/imported/data/address"), RECONNECT_MS),
    "--addr": reaches(() => ok("near", [LAUNCHER, "cat", "--addr", "far.test:564", "/data/address"]), 0),
    "lux9 join": () =>
      ok("near", lux9(`${folder}/joined${++joined}`, "join", invitation, "--name", `joined${joined}`)),
    "lux9 forward": reaches(() => curl("far", "http://127.0.0.1:18000/address")),
    "lux9 forward --socks": reaches(() => curl("far", "--socks5-hostname", "127.0.0.1:18001", ADDRESS_URL)),
    "lux9 forward --reverse": reaches(() => curl("far", "http://127.0.0.1:18002/address"), RECONNECT_MS),
    "a running sandbox": reaches(() =>
      lab.sh("near", 'echo "$1" | socat -t10 - TCP4:127.0.0.1:18003', ADDRESS_URL)
    ),
    Modbus: () =>
      comesTo(
        `${lab.farAddress.includes(":") ? 2 : lab.farAddress.split(".")[3]}`,
        () => tree.readText("/dev/meter/last"),
      ),
    notifications: () => arrives("/address", lux9(near.home, "notify", "test")),
    "a bucket, by the node": () =>
      arrives(
        "/added",
        lux9(near.home, "vault", "add", "data", "s3://added", "--endpoint", "http://far.test:8000"),
      ),
    "a bucket, by a command": () =>
      arrives(
        "/read",
        lux9(near.home, "vault", "history", "s3://read", "--endpoint", "http://far.test:8000")
          .concat("--key", `${folder}/paper`),
      ),
    releases: () =>
      arrives(
        "/releases",
        lux9(near.home, "release", "list", "--repository", "http://far.test:8000/releases"),
      ),
    "a proxy": () =>
      arrives("http://behind.test/", lux9(proxied, "release", "list", "--repository", "http://behind.test")),
    async "noProxy, in capitals"() {
      await arrives("/past", lux9(proxied, "release", "list", "--repository", "http://far.test:8000/past"));
    },
    "lux9 deploy": () => ok("near", lux9(near.home, "deploy", "far.test", "--name", "new", "--dry-run")),
  };
  for (const [name, change] of Object.entries(CASES)) {
    await change(lab);
    await farTree.writeFile("/data/address", lab.farAddress);
    for (const [user, check] of Object.entries(users)) {
      await t.step(`${user}: ${name}`, async () => void await check());
    }
  }
});
