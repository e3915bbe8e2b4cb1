/** Who may set up a node over HTTP, and the safeguards of its jobs. tests/page/setup_slow_test.ts has the jobs of a mesh. */
import assert from "node:assert/strict";
import { existsSync, mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import type { SetupForm, SetupJob } from "../../faces/setup/mod.ts";
import { PROGRAM_ROOT } from "../../os/mod.ts";
import { mustRun } from "../interop/command.ts";
import { ok } from "../support/lux9_command.ts";
import { skipUnless } from "../support/skip.ts";
import { until } from "../support/slowness.ts";
import { KEYS, S3_SERVER, S3Server } from "../vaults/s3_server.ts";
import { HttpRig, type RigRequest } from "./rig.ts";

const JOB_MS = 60_000;

Deno.test("setting up over HTTP", async (t) => {
  using scratch = mkdtempDisposableSync(`${tmpdir()}/lux9-`);
  await using rig = await HttpRig.start({ httpOptions: ",behind-proxy,name=files.test" });
  const { home } = rig.node;
  const notes = `${scratch.path}/notes`;
  const backup = { kind: "backup", source: notes, vault: `${scratch.path}/usb` } as const;
  Deno.mkdirSync(notes);
  Deno.writeTextFileSync(`${notes}/a.txt`, "a");

  async function signIn(token: string): Promise<string> {
    const response = await rig.fetch("/api/v1/session", { method: "POST", token });
    assert.equal(response.status, 200, await response.text());
    return /=(\w+)/.exec(response.headers.get("set-cookie")!)![1];
  }
  const opened = await signIn((await rig.signInUrl()).split("#ticket=")[1]);
  async function call(status: number, route: string, init: RigRequest = {}) {
    const response = await rig.fetch(`/api/v1/${route}`, { token: opened, ...init });
    const text = await response.text();
    assert.equal(response.status, status, `${route}: ${text}`);
    return JSON.parse(text || "null");
  }
  async function settled(job: SetupJob, isReady = () => job.state !== "running"): Promise<SetupJob> {
    await until("the job gets on", async () => {
      Object.assign(job, (await call(200, "setup")).jobs.find(({ id }: SetupJob) => id === job.id));
      return isReady();
    }, JOB_MS);
    return job;
  }
  const run = async (form: SetupForm) => settled(await call(202, "setup/jobs", { json: { form } }));
  const answer = async ({ id }: SetupJob, json: object) =>
    settled(await call(202, `setup/jobs/${id}`, { json }));
  const textOf = ({ state, lines }: SetupJob) =>
    [state, ...lines.map(({ level, text }) => `${level}: ${text}`)].join("\n");
  const volumes = () => Array.from(Deno.readDirSync(`${home}/volumes`), ({ name }) => name);
  const asking = await run(backup);

  await t.step("no other token or sign-in has the right, or sees a key", async () => {
    const ticket = await rig.tokens.create({ kind: "ticket", name: "lux9 open" });
    const { id: _id, ...fields } = (await rig.tokens.find(opened))!;
    const device = await call(201, "devices", { json: { name: "lux9 open" } });
    const others = [
      await signIn(device.url.split("#ticket=")[1]),
      rig.token,
      await signIn(rig.token),
      await rig.newToken({ scopes: ["/:write"] }),
      await signIn(ticket.text),
      (await rig.tokens.create(fields)).text,
    ];
    for (const token of others) {
      const { secondsLeft, jobs } = await call(200, "setup", { token });
      assert.deepEqual({ secondsLeft, jobs }, { secondsLeft: 0, jobs: [] });
      await call(403, "setup/folders?path=/", { token });
      await call(403, "setup/jobs", { token, json: { form: backup } });
      await call(403, `setup/jobs/${asking.id}`, { token, json: { keyEnd: asking.key!.text } });
      await call(403, `setup/jobs/${asking.id}`, { token, method: "DELETE" });
    }
  });

  await t.step("the right opens no control file, and lists only folders", async () => {
    await call(403, "files/folders.json");
    await call(403, "files/folders.ctl", { method: "PUT", body: `add ${notes} /data/notes both\n` });
    assert.deepEqual((await call(200, `setup/folders?path=${notes}`)).names, []);
    assert.ok((await call(200, `setup/folders?path=${scratch.path}`)).names.includes("notes"));
  });

  await t.step("a backup begins only once its key is saved, and the node then forgets the key", async () => {
    const key = asking.key!.text;
    assert.deepEqual(volumes(), ["data"]);
    await call(400, `setup/jobs/${asking.id}`, { json: { yes: true } });
    await call(400, `setup/jobs/${asking.id}`, { json: { keyEnd: "ABCDEF" } });
    const rival = await run({ ...backup, vault: `${scratch.path}/second` });
    assert.match(
      textOf(await answer(asking, { keyEnd: key.slice(-6) })),
      /^done\nwarning: .*disk.*Backed up .*1 file/s,
    );
    assert.ok(!JSON.stringify(await call(200, "setup")).includes(key));
    assert.match(textOf(await answer(rival, { keyEnd: rival.key!.text })), /^failed.*opens nothing/s);
  });

  await t.step("the commands' checks refuse, and leave no volume", async () => {
    const before = volumes();
    assert.match(
      textOf(await run({ kind: "folder", folder: `${home}/http` })),
      /^failed.*in the node's data directory/s,
    );
    assert.match(textOf(await run({ ...backup, source: scratch.path })), /^failed.*would store itself/s);
    const mistyped = await run({ kind: "folder", folder: `${notes}s` });
    assert.equal((await answer(mistyped, { yes: false })).state, "stopped");
    assert.ok(!existsSync(`${notes}s`));
    assert.deepEqual(volumes(), before);
  });

  await t.step("a backup goes to a bucket, and waiting for it can be stopped", async ({ name }) => {
    if (!skipUnless(name, S3_SERVER)) return;
    await using server = await S3Server.start();
    const form = {
      ...backup,
      vault: "s3://tests/home",
      endpoint: server.endpoint,
      keyId: KEYS.id,
      keySecret: KEYS.secret,
    };
    assert.match(textOf(await run(form)), /^done.*notes in s3:..tests.home is up to date/s);
    server.fault = () => "hang";
    const source = Deno.makeTempDirSync({ dir: scratch.path });
    const job = await call(202, "setup/jobs", { json: { form: { ...form, source } } });
    await settled(job, () => job.canStop);
    await call(204, `setup/jobs/${job.id}`, { method: "DELETE" });
    assert.match(textOf(await settled(job)), /^stopped.*not backed up yet/s);
  });

  await t.step("the command that other sign-ins get does the job", async () => {
    const form = { kind: "folder", folder: `${scratch.path}/Ada's $plans` };
    const { command } = await call(200, "setup/command", { token: rig.token, json: { form } });
    await mustRun("sh", ["-c", `PATH="$0:$PATH"; ${command}`, PROGRAM_ROOT]);
    assert.match(await ok("folder", "ls", form.folder, "--home", home), /synced/);
  });

  await t.step("accepting into a private folder asks nothing while the owner is the only user", async () => {
    const job = await run({ kind: "accept", volume: "photos", folder: `${scratch.path}/photos` });
    assert.match(textOf(job), /photos is not synced yet/);
  });

  const tax = `${scratch.path}/tax`;
  await t.step("a folder that other users cannot reach on disk is closed to them", async () => {
    Deno.mkdirSync(`${tax}/bills`, { recursive: true });
    for (let i = 0; i < 94; i++) Deno.writeTextFileSync(`${tax}/bills/${i}`, "bill");
    Deno.writeTextFileSync(`${tax}/a.txt`, "a");
    const { mode } = Deno.statSync(tax);
    assert.equal((await run({ kind: "folder", folder: tax })).state, "done");
    const token = await rig.newToken({ user: "nobody" });
    for (const path of ["/vol/tax", "/vol/notes"]) {
      const { versions: [{ source }] } = await call(200, `history?path=${path}`);
      for (const top of [path, source]) await call(403, `files${top}/a.txt`, { token });
    }
    assert.equal(Deno.statSync(tax).mode, mode);
  });

  await t.step("accepting into a private folder asks first, once the node has another user", async () => {
    const job = await run({ kind: "accept", volume: "photos", folder: `${scratch.path}/photos` });
    assert.match(job.question ?? "", /closed to other users on disk.* at .vol.photos/);
    assert.match(textOf(await answer(job, { yes: false })), /Nothing was changed/);
  });

  await t.step("a deleted folder is refilled, but no other directory is taken for it", async () => {
    Deno.removeSync(tax, { recursive: true });
    const { versions: [{ source }] } = await call(200, "history?path=/vol/tax");
    const { problem } = await call(200, "history/restore", {
      json: { items: [{ path: "/vol/tax", source }] },
    });
    assert.match(problem, /Refill/);
    assert.match(textOf(await run({ kind: "folder", folder: tax })), /Refill/);
    assert.match(JSON.stringify(await call(200, "overview")), /"canRefill":true/);
    const json = { folder: tax, action: "refill" };
    Deno.symlinkSync(notes, tax);
    await call(400, "overview/folder", { json });
    Deno.removeSync(tax);
    await call(204, "overview/folder", { json });
    assert.equal([...Deno.readDirSync(`${tax}/bills`)].length, 94);
  });

  await t.step("a deletion that the folder holds back is reported", async () => {
    const json = { path: "/vol/tax" };
    assert.deepEqual(await call(200, "history/settle", { json }), {});
    await call(204, "files/vol/tax/bills?recursive=true", { method: "DELETE" });
    assert.match((await call(200, "history/settle", { json })).problem, /holds back a large deletion/);
  });

  await t.step("a used QR code says where to get a new one", async () => {
    const token = (await call(201, "devices", { json: { name: "phone" } })).url.split("#ticket=")[1];
    await signIn(token);
    assert.match((await call(401, "session", { json: { token } })).message, /works only once/);
  });

  await t.step("a restart ends the right, and lux9 open gives it again", async () => {
    await rig.restart();
    await call(403, "setup/folders?path=/");
    const token = await signIn((await rig.signInUrl()).split("#ticket=")[1]);
    await call(200, `setup/folders?path=${notes}`, { token });
  });
});
