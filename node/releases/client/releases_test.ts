import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { exists, NineError } from "../../../os/mod.ts";
import { newSecret, signingKey } from "../../../lib/signing/mod.ts";
import { differences, parseManifest, sha256 } from "../manifest/mod.ts";
import { folderStore, Publisher, type RepositoryStore } from "../repository/mod.ts";
import { TestRepository } from "./testing/releases.ts";
import { publishRelease, withdrawRelease } from "./publish.ts";

const DAY_MS = 86_400_000;
const versionsOf = async (repository: TestRepository) =>
  (await repository.open()).all.map((one) => one.version);
const copy = (source: string, target: string) => cpSync(source, target, { recursive: true });
const noAdoption = () => assert.fail("The record is there");

Deno.test("a release is installed whole, and the next one takes only its changed files", async () => {
  using repository = await TestRepository.create();
  const { base } = repository;
  await repository.publish("0.2.0", { "big": "x".repeat(1e6), "a/empty": "" });
  const { newBytes } = await repository.publish("0.3.0", { "big": "x".repeat(1e6), "a/empty": "" });
  assert.equal(newBytes, 32);
  const releases = await repository.open();
  assert.ok(await releases.install(releases.find("0.2.0"), `${base}/v/0.2.0`) > 1e6);
  const next = releases.find("0.3.0");
  assert.equal(await releases.install(next, `${base}/v/0.3.0`, { reuse: [`${base}/v/0.2.0`] }), 32);
  const text = Deno.readFileSync(`${base}/v/0.3.0/release.json`);
  assert.equal(sha256(text), next.digest);
  assert.deepEqual(await differences(`${base}/v/0.3.0`, parseManifest(text).files), []);

  Deno.writeTextFileSync(`${base}/v/0.3.0/cli/version.ts`, "damaged");
  assert.equal(await releases.install(next, `${base}/v/0.3.0`), 32);
  assert.deepEqual([...Deno.readDirSync(`${base}/v`)].map(({ name }) => name).sort(), ["0.2.0", "0.3.0"]);

  assert.throws(() => releases.find("0.3.0", "riscv64"), /publish it for riscv64/);
  await assert.rejects(repository.publish("0.3.0"), { code: "EEXIST" });
  {
    using publisher = await Publisher.open(repository.options);
    await withdrawRelease(publisher, "0.3.0", "it eats files");
    assert.equal(await withdrawRelease(publisher, "0.3.0"), "it eats files");
  }
  const later = await repository.open();
  assert.throws(() => later.find("0.3.0"), /withdrawn: it eats files/);
});

Deno.test("every file of a repository is refused if it is altered, cut short, longer or missing", async () => {
  using repository = await TestRepository.create();
  const { release } = await repository.publish("0.2.0");
  const target = `${repository.base}/installed`;
  const read = new Set<string>();
  const { store } = repository.options;
  const root = (await repository.open()).repository.root;
  const install = async () => {
    const source = { label: "test", read: (path: string) => (read.add(path), store.read(path)) };
    await (await repository.open({ source, root, stateFolder: undefined })).install(release, target);
  };
  await install();
  Deno.removeSync(target, { recursive: true });
  const paths = [...read].map((path) => `${repository.folder}/${path}`).filter(exists);
  assert.equal(paths.length, 8);
  for (const path of paths) {
    const good = Deno.readTextFileSync(path);
    const unsigned = good.replace(/"sig": "\w+"/, '"sig": ""');
    const altered = good.replace(/"version": \d+/, '"version": 9').replace(/[#=]|size/, "?");
    for (const bad of [altered, good.slice(0, -3), good + " ".repeat(600_000), unsigned, undefined]) {
      if (bad === good) continue;
      if (bad === undefined) Deno.removeSync(path);
      else Deno.writeTextFileSync(path, bad);
      await assert.rejects(install(), NineError, path);
      assert.ok(!exists(target) && !exists(`${target}.partial`));
    }
    Deno.writeTextFileSync(path, good);
  }
  await install();
});

Deno.test("publishing again repairs damaged contents", async () => {
  using repository = await TestRepository.create();
  const { release } = await repository.publish("0.2.0", { a: "good" });
  const hash = sha256("good");
  Deno.writeTextFileSync(`${repository.folder}/objects/${hash.slice(0, 2)}/${hash}`, "evil");
  assert.deepEqual(await repository.publish("0.2.0", { a: "good" }), { release, newBytes: 4 });
});

Deno.test("older metadata and another root are refused, until the publisher signs again", async () => {
  using repository = await TestRepository.create();
  using other = await TestRepository.create();
  await repository.publish("0.2.0");
  copy(repository.folder, `${repository.base}/old`);
  await repository.publish("0.3.0");
  await repository.open();
  copy(`${repository.base}/old`, repository.folder);
  await assert.rejects(repository.open(), { code: "ESTALE", message: /older than metadata seen before/ });
  await assert.rejects(repository.open({ source: other.options.store }), { code: "EPERM" });
  await repository.publish("0.4.0");
  assert.deepEqual(await versionsOf(repository), ["0.4.0", "0.3.0", "0.2.0"]);
  // Naming another root is the way to change repositories.
  const { root } = (await other.open()).repository;
  await assert.rejects(repository.open({ root }), /the trusted one is/);
  assert.deepEqual((await repository.open({ root, source: other.options.store })).all, []);
});

Deno.test("a damaged trusted.json is named, and neither blames the repository nor drops the pinned root", async () => {
  using repository = await TestRepository.create();
  const stateFolder = `${repository.base}/pinned`;
  const file = `${stateFolder}/trusted.json`;
  await repository.open({ stateFolder });
  const good = await Deno.readTextFile(file);
  for (const bad of [good.replace("ed25519", "ed25518"), ""]) {
    await Deno.writeTextFile(file, bad);
    await assert.rejects(repository.open({ stateFolder }), /trusted\.json \(remove it/);
  }
  await Deno.remove(file);
  await repository.open({ stateFolder });
});

Deno.test("expired metadata and wrong clocks delay, and lock nobody out", async () => {
  using repository = await TestRepository.create();
  const at = (days: number) => ({ nowMs: Date.now() + days * DAY_MS });
  await repository.publish("0.2.0");
  await assert.rejects(repository.open(at(91)), { code: "ESTALE", message: /clock says.*release refresh/ });
  await assert.rejects(repository.open(at(9999)), { code: "ESTALE", message: /root.*release rekey/ });
  assert.equal((await repository.open({ nowMs: 0 })).all.length, 1);
  assert.deepEqual(await versionsOf(repository), ["0.2.0"]);

  // The publisher's clock is ahead, and then set right.
  await repository.publish("0.3.0", {}, at(100));
  assert.equal((await repository.open(at(91))).all.length, 2);
  await assert.rejects(repository.publish("0.4.0"), /before the last signing/);
  {
    using publisher = await Publisher.open(repository.options);
    await publisher.sign();
  }
  assert.ok((await repository.open()).find("0.3.0").publishedMs <= Date.now());

  using _ =
    (await Publisher.rekey({ ...repository.options, ...at(9999) }, repository.rootKey, noAdoption)).publisher;
  assert.equal((await repository.open(at(9999))).all.length, 2);
});

Deno.test("the root replaces a stolen key, and the thief's releases and version numbers go with it", async () => {
  using repository = await TestRepository.create();
  const { base, options, rootKey } = repository;
  await repository.publish("0.2.0");
  copy(options.keyFolder, `${base}/thief`);
  const record = JSON.parse(Deno.readTextFileSync(`${base}/thief/signed.json`));
  Deno.writeTextFileSync(`${base}/thief/signed.json`, JSON.stringify({ ...record, version: 1e15 }));
  await repository.publish("6.6.6", {}, { keyFolder: `${base}/thief` });
  assert.deepEqual(await versionsOf(repository), ["6.6.6", "0.2.0"]);
  copy(repository.folder, `${base}/stolen`);
  await assert.rejects(repository.publish("0.3.0"), /may be stolen/);

  await assert.rejects(Publisher.rekey(options, signingKey(newSecret()), noAdoption), /not the root key/);
  const { publisher, dropped } = await Publisher.rekey(options, rootKey, noAdoption);
  publisher[Symbol.dispose]();
  assert.match(dropped.join(), /^releases\/lux9-6\.6\.6-[^,]*$/);
  await repository.publish("0.3.0");
  assert.deepEqual(await versionsOf(repository), ["0.3.0", "0.2.0"]);
  await assert.rejects(repository.publish("7.0.0", {}, { keyFolder: `${base}/thief` }), /was replaced/);

  Deno.removeSync(repository.folder, { recursive: true });
  copy(`${base}/stolen`, repository.folder);
  await assert.rejects(repository.open(), { code: "EPERM" });
});

Deno.test("the root key takes a repository over from a lost machine", async () => {
  using repository = await TestRepository.create();
  await repository.publish("0.2.0");
  await repository.open();
  Deno.removeSync(repository.options.keyFolder, { recursive: true });
  let shown = 0;
  const { publisher } = await Publisher.rekey(repository.options, repository.rootKey, ({ size }) => {
    shown = size;
  });
  publisher[Symbol.dispose]();
  await repository.publish("0.3.0");
  assert.deepEqual([shown, await versionsOf(repository)], [1, ["0.3.0", "0.2.0"]]);
});

Deno.test("a publication that fails at any step leaves the repository readable, and can be repeated", async () => {
  using repository = await TestRepository.create();
  const real = repository.options.store;
  let steps = 0;
  for (let isDone = false; !isDone; steps++) {
    let left = steps;
    const step = () => left-- > 0 ? Promise.resolve() : Promise.reject(new NineError("ENOSPC", "full"));
    const store: RepositoryStore = {
      ...real,
      write: (path, pieces) => step().then(() => real.write(path, pieces)),
      replace: (path, contents) => step().then(() => real.replace(path, contents)),
    };
    const version = `0.${steps}.0`;
    isDone = await repository.publish(version, {}, { store }).then(() => true, () => false);
    assert.equal((await versionsOf(repository)).includes(version), isDone);
    const { release } = await repository.publish(version);
    await (await repository.open()).install(release, `${repository.base}/${version}`);
  }
  assert.ok(steps > 5);
});

Deno.test("withdrawals outlast a rekey from a backup, and hold for another architecture", async () => {
  using repository = await TestRepository.create();
  const { base, options, rootKey } = repository;
  const backup = { ...options, keyFolder: `${base}/backup` };
  await repository.publish("0.2.0");
  copy(options.keyFolder, backup.keyFolder);
  await repository.publish("0.3.0");
  for (const version of ["0.2.0", "0.3.0"]) {
    using publisher = await Publisher.open(options);
    await withdrawRelease(publisher, version, "loses locks");
  }
  (await Publisher.rekey(backup, rootKey, noAdoption)).publisher[Symbol.dispose]();
  assert.deepEqual((await repository.open()).all.map((one) => one.withdrawn), ["loses locks"]);
  await assert.rejects(repository.publish("0.3.0", {}, backup), /was withdrawn/);
  using publisher = await Publisher.open(backup);
  const arch = Deno.build.arch === "x86_64" ? "aarch64" : "x86_64";
  await assert.rejects(
    publishRelease(publisher, base, { version: "0.2.0", arch, storageFormat: 7, files: [] }),
    /was withdrawn/,
  );
});

Deno.test("a node that was away follows two new root keys, and then refuses the first one", async () => {
  using repository = await TestRepository.create();
  const { options, base, folder } = repository;
  const { root } = (await repository.open()).repository;
  const stale = { keyFolder: `${base}/stale-keys`, store: folderStore(`${base}/stale`) };
  cpSync(folder, `${base}/stale`, { recursive: true });

  let { rootKey } = repository;
  for (let round = 0; round < 2; round++) {
    const newRootKey = () => Promise.resolve(rootKey = signingKey(newSecret()));
    using _ = (await Publisher.rekey(options, rootKey, () => {}, { newRootKey })).publisher;
  }
  await repository.publish("0.3.0");
  assert.equal((await repository.open({ root })).all[0].version, "0.3.0");
  await assert.rejects(
    Publisher.rekey(options, repository.rootKey, () => {}),
    /not the root key .* any more/,
  );

  for (let round = 0; round < 3; round++) {
    using _ = (await Publisher.rekey(stale, repository.rootKey, () => {})).publisher;
  }
  await assert.rejects(repository.open({ root, source: stale.store }), /4\.root\.json .* refused/);
});
