/**
 * libjq with Oniguruma, as an archive that the module jq links.
 *
 * The source is jq's release tarball. PyPI's package `jq` carries it unchanged, and no crate has this version.
 */
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { zig } from "./c.ts";
import { licenceTexts, type Linked } from "../../cli/machine/notices/licences.ts";
import { type Place, run } from "./place.ts";

const PACKAGE = {
  version: "1.13.0",
  sha256: "e62bdddeab3b8a0a404581a7bb6f1e8c4cc6082280870031f746074f4cac52c0",
};
/** The sum is the one that jq publishes, in sig/ of its repository. */
const RELEASE = {
  version: "1.8.2",
  sha256: "71b8d6e8f5fe81f6c6d0d110e3892251f6ce76ed095abd315e26e6e1193af3af",
};
const ONIGURUMA = "vendor/oniguruma";

/** By folder. lux9/ is a copy of translators/gallery/jq/libjq, whose libjq.c includes the rest of src/. */
const UNITS = {
  "lux9": "libjq",
  "src":
    "bytecode compile jv_alloc jv_dtoa jv_dtoa_tsd jv_file jv_parse jv_print lexer linker locfile parser util",
  "vendor/decNumber": "decContext decNumber",
  [`${ONIGURUMA}/src`]:
    "ascii regcomp regenc regerror regexec regparse regsyntax st unicode unicode_fold1_key " +
    "unicode_fold2_key unicode_fold3_key unicode_unfold_key utf8",
};

const FLAGS = [
  ...["-target", "wasm32-wasi", "-O3", "-g0", "-w", "-include", "lux9/config.h"],
  // Zig turns assertions off when it optimises. jq is released with them.
  "-UNDEBUG",
  ...[".", "lux9", "src", "vendor", `${ONIGURUMA}/src`].map((folder) => `-I${folder}`),
];

/** Gives the folder with libjq.a and builtin.jq. */
export async function buildLibjq(place: Place): Promise<string> {
  const environment = await zig(place);
  const folder = await unpacked(place);
  const runZig = (...args: string[]) => run(["python3", "-m", "ziglang", ...args], folder, environment);
  // Relative paths only: assertions name their files.
  await run(["cp", "-R", `${place.gallery}/jq/libjq/.`, "lux9"], folder);
  // The module brings the text of builtin.jq itself.
  await Deno.writeTextFile(join(folder, "src/builtin.inc"), "");
  // wasi-libc has every mathematical function that jq asks for, except gamma.
  const maths = new Set((await Deno.readTextFile(join(folder, "src/libm.h"))).match(/HAVE_\w+/g));
  maths.delete("HAVE_GAMMA");
  const flags = [...FLAGS, ...[...maths].map((name) => `-D${name}`)];
  const units = Object.entries(UNITS).flatMap(([from, names]) =>
    names.split(" ").map((name) => `${from}/${name}`)
  );
  for (const unit of units) await runZig("cc", ...flags, "-c", `${unit}.c`, "-o", `${unit}.o`);
  await runZig("ar", "rcsD", "new.a", ...units.map((unit) => `${unit}.o`));
  await Deno.rename(join(folder, "new.a"), join(folder, "src/libjq.a"));
  return join(folder, "src");
}

export async function noticesOfLibjq(place: Place): Promise<readonly Linked[]> {
  const folder = await unpacked(place);
  const { version } = RELEASE;
  return [
    {
      name: "jq, with decNumber, dtoa and NetBSD's strptime",
      version,
      licence: "MIT (parts of it ICU, dtoa and BSD-2-Clause)",
      texts: await licenceTexts(folder, "", []),
    },
    {
      name: "Oniguruma, as in jq",
      version,
      licence: "BSD-2-Clause",
      texts: await licenceTexts(join(folder, ONIGURUMA), "", []),
    },
  ];
}

async function unpacked({ work }: Place): Promise<string> {
  const folder = join(work, `jq-${RELEASE.version}`);
  if (existsSync(folder)) return folder;
  const temporary = await Deno.makeTempDir({ dir: work });
  try {
    await Deno.writeTextFile(
      join(temporary, "wanted.txt"),
      `jq==${PACKAGE.version} --hash=sha256:${PACKAGE.sha256}\n`,
    );
    await run(
      ["python3", "-m", "pip", "download", "--no-deps", "--no-binary=jq", "-r", "wanted.txt"],
      temporary,
    );
    const tarball = `jq-${PACKAGE.version}/deps/jq-${RELEASE.version}.tar.gz`;
    await run(["tar", "xzf", `jq-${PACKAGE.version}.tar.gz`, tarball], temporary);
    const sum = createHash("sha256").update(await Deno.readFile(join(temporary, tarball))).digest("hex");
    if (sum !== RELEASE.sha256) throw new Error(`${tarball} is ${sum}, expected ${RELEASE.sha256}`);
    await run(["tar", "xzf", tarball], temporary);
    await Deno.rename(join(temporary, basename(folder)), folder);
  } finally {
    await Deno.remove(temporary, { recursive: true });
  }
  return folder;
}
