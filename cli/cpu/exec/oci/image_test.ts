import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { zstdCompressSync } from "node:zlib";
import { repositoryUrl } from "./registry.ts";
import { exists } from "../../../../os/mod.ts";
import { inFolder } from "../../../../tests/support/lux9_command.ts";
import { type TarKind, TarWriter } from "../../../tar/mod.ts";
import { type Image, parseReference, unpackedImage } from "./mod.ts";

/** A member's kind and path, and its text or target. */
type Member = readonly [TarKind, string, string?];

async function layerOf(members: readonly Member[]): Promise<Uint8Array> {
  const parts: Uint8Array[] = [];
  const writer = new TarWriter((bytes) => void parts.push(Uint8Array.from(bytes)));
  for (const [kind, path, text = ""] of members) {
    const bytes = Buffer.from(kind === "file" ? text : "");
    await writer.entry({
      kind,
      path,
      target: kind === "file" ? "" : text,
      size: bytes.length,
      mode: 0o4555,
      xattrs: new Map(),
      uid: 0,
      gid: 0,
      uname: "",
      gname: "",
      major: 1,
      minor: 3,
      mtime: { sec: 1, nsec: 0 },
    });
    if (bytes.length > 0) await writer.content(bytes);
  }
  await writer.finish();
  return Buffer.concat(parts);
}

/** Writes a layout with nested indexes into the folder, and returns the outer one's digest. */
async function writeLayout(folder: string, ...layers: (Member[] | Uint8Array)[]): Promise<string> {
  Deno.mkdirSync(`${folder}/blobs/sha256`, { recursive: true });
  const put = (value: object) => {
    const bytes = value instanceof Uint8Array ? value : Buffer.from(JSON.stringify(value));
    const hex = createHash("sha256").update(bytes).digest("hex");
    Deno.writeFileSync(`${folder}/blobs/sha256/${hex}`, bytes);
    return { digest: `sha256:${hex}`, size: bytes.length };
  };
  const architecture = Deno.build.arch === "x86_64" ? "amd64" : "arm64";
  const config = put({ architecture, config: { Env: ["A=b=c"] } });
  const manifest = put({
    config,
    layers: (await Promise.all(layers.map((one) => Array.isArray(one) ? layerOf(one) : one))).map(put),
  });
  const other = { ...config, platform: { os: "linux", architecture: "s390x" } };
  const nested = put({ manifests: [other, { ...manifest, platform: { os: "linux", architecture } }] });
  return put({ manifests: [{ ...config, mediaType: "application/xml" }, nested] }).digest;
}

async function unpack(folder: string, ...layers: Member[][]): Promise<Image> {
  return unpackedImage(
    parseReference(`oci:.@${await writeLayout(folder, ...layers)}`),
    folder,
    `${folder}/home`,
  );
}

const namesIn = (folder: string) => Array.from(Deno.readDirSync(folder), ({ name }) => name).sort();

Deno.test("layers replace and white out only what lower layers made", () =>
  inFolder(async (folder) => {
    const { root, env } = await unpack(
      folder,
      [
        ["file", "a/old"],
        ["file", "a/sub/old"],
        ["file", "gone/x"],
        ["file", "kept", "1"],
        ["link", "also", "kept"],
      ],
      [
        ["file", "a/sub/new"],
        ["file", "a/.wh..wh..opq"],
        ["file", ".wh.gone"],
        ["file", "kept", "2"],
        ["file", ".wh.kept"],
      ],
      [["character", "null"]],
    );
    assert.deepEqual([root, `${root}/a`, `${root}/a/sub`].map(namesIn), [
      ["a", "also", "kept"],
      ["sub"],
      ["new"],
    ]);
    assert.deepEqual(["kept", "also"].map((name) => Deno.readTextFileSync(`${root}/${name}`)), ["2", "1"]);
    assert.deepEqual([Deno.statSync(`${root}/kept`).mode! & 0o7777, env], [0o555, { A: "b=c" }]);
  }));

Deno.test("no name or link of a layer leads out of the image, and a refused one leaves nothing", () =>
  inFolder(async (folder) => {
    const outside = `${folder}/outside`;
    Deno.mkdirSync(outside);
    Deno.writeTextFileSync(`${outside}/secret`, "secret");
    const out: Member = ["symlink", "out", outside];
    const refused = (reason: RegExp, ...members: Member[]) => assert.rejects(unpack(folder, members), reason);
    await refused(/its name has \.\./, ["file", "../../../../outside/x"]);
    await refused(/its name has \.\./, ["link", "x", "../../../../outside/secret"]);
    await refused(/hard link to no file/, out, ["link", "x", "out/secret"]);
    await refused(/whiteout of no file/, ["file", ".wh..."]);
    await refused(/loop/, ["symlink", "a", "a"], ["file", "a/x"]);
    assert.deepEqual(namesIn(`${folder}/home/images`), []);

    const { root } = await unpack(
      folder,
      [out, ["symlink", "up", "../../../../outside"], ["symlink", "file", `${outside}/secret`]],
      [
        ["file", "out/.wh.secret"],
        ["file", "out/.wh..wh..opq"],
        ["file", "out/x"],
        ["file", "up/y"],
        ["file", "file", "!"],
      ],
    );
    assert.ok(exists(`${root}${outside}/x`) && exists(`${root}/outside/y`));
    assert.deepEqual([namesIn(outside), Deno.readTextFileSync(`${outside}/secret`)], [["secret"], "secret"]);
  }));

Deno.test("a registry's token is fetched, and a blob with other bytes is refused", () =>
  inFolder(async (folder) => {
    const digest = await writeLayout(folder, [["file", "x", "genuine"]]);
    let forges = true;
    await using registry = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      ({ url, headers }) => {
        const { origin, pathname, searchParams } = new URL(url);
        if (pathname === "/token") return Response.json({ token: searchParams.get("scope") });
        if (headers.get("authorization") !== "Bearer pull") {
          const challenge = `Bearer realm="${origin}/token",scope="pull"`;
          return new Response(null, { status: 401, headers: { "www-authenticate": challenge } });
        }
        const text = Deno.readTextFileSync(`${folder}/blobs/sha256/${pathname.slice(-64)}`);
        return new Response(forges ? text.replace("genuine", "forgery") : text);
      },
    );
    const reference = parseReference(`docker://127.0.0.1:${registry.addr.port}/a/b@${digest}`);
    await assert.rejects(unpackedImage(reference, folder, folder), /damaged or forged/);
    forges = false;
    assert.equal(
      Deno.readTextFileSync(`${(await unpackedImage(reference, folder, folder)).root}/x`),
      "genuine",
    );
    assert.throws(() => parseReference("docker://example.org/debian:12"), /A tag can change/);
  }));

Deno.test("a pull asks again, resumes in the next run, and reads zstd of several frames", () =>
  inFolder(async (folder) => {
    const text = "x".repeat(300_000);
    const tar = await layerOf([["file", "x", text]]);
    const skippable = Buffer.from("502a4d180100000000", "hex");
    const layer = Buffer.concat([
      zstdCompressSync(tar.subarray(0, 512)),
      skippable,
      zstdCompressSync(tar.subarray(512)),
      skippable,
    ]);
    const digest = await writeLayout(folder, layer);
    const busy = (seconds: string) =>
      Response.json(
        { errors: [{ message: "slow down" }] },
        { status: 429, headers: { "retry-after": seconds } },
      );
    const answers = [
      busy("0"),
      new Response(ReadableStream.from([layer.subarray(0, 20)]), {
        headers: { "content-length": `${layer.length}`, connection: "close" },
      }),
      busy("3600"),
      new Response(layer.subarray(20), { status: 206 }),
    ];
    let ranges: (string | null)[] = [];
    await using registry = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      ({ url, headers }) => {
        ranges.push(headers.get("range"));
        const blob = Deno.readFileSync(`${folder}/blobs/sha256/${url.slice(-64)}`);
        return layer.equals(blob) ? answers.shift()! : new Response(blob);
      },
    );
    const reference = parseReference(`docker://127.0.0.1:${registry.addr.port}/a@${digest}`);
    await assert.rejects(unpackedImage(reference, folder, folder), /429, "slow down"/);
    ranges = [];
    assert.equal(Deno.readTextFileSync(`${(await unpackedImage(reference, folder, folder)).root}/x`), text);
    assert.deepEqual([ranges, namesIn(`${folder}/images`)], [["bytes=20-"], [digest.slice(-64)]]);
  }));

Deno.test("a short name gets the default host", () => {
  assert.match(repositoryUrl("debian"), /\.io\/v2\/library\/debian$/);
  assert.match(repositoryUrl("ann/tools"), /\.io\/v2\/ann\/tools$/);
});
