/** `./lux9 task deb [FOLDER [ARCH…]]` writes lux9_VERSION_ARCH.deb there, by default for x86_64 and aarch64, and prints the paths. */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { gzipSync } from "node:zlib";
import { COMMANDS } from "../../cli/commands.ts";
import { SCRIPTS } from "../../cli/help/completion/script.ts";
import { exitsText } from "../../cli/base/exit.ts";
import { PACKAGE_FOLDER, PACKAGE_UNIT, packageUnitText } from "../../cli/init/unit.ts";
import { type Architecture, ARCHITECTURES } from "../../cli/machine/architectures.ts";
import { copyOwnLux9 } from "../../cli/machine/lux9_copy.ts";
import { NOTICES_FILE } from "../../cli/machine/notices/third_party.ts";
import { filesBelow, runTool } from "../../cli/machine/tools.ts";
import { VERSION } from "../../cli/version.ts";
import { PROGRAM_ROOT } from "../../os/mod.ts";

const PROGRAM = "/usr/lib/lux9";
const SUMMARY = "node that serves one tree of files over 9P";
/** For dpkg, a tilde sorts before the release. */
const DEBIAN_VERSION = VERSION.replaceAll("-", "~");
const MAINTAINER = "The Lux9 project";
/** Debian Policy asks for gzip -9. */
const BEST = { level: 9 };
/** Modules, and the commands of npm packages, which would need Node.js. */
const NEVER_EXECUTED = /\.wasm$|^\.lux9\/deno-dir\/npm\/(?!.*\/@esbuild\/)/;

const [folder = ".", ...named] = Deno.args;
for (const arch of named.length > 0 ? named : Object.keys(ARCHITECTURES)) {
  if (!Object.hasOwn(ARCHITECTURES, arch)) {
    throw new Error(`${arch} is no architecture: write x86_64 or aarch64`);
  }
  const stage = Deno.makeTempDirSync({ prefix: "lux9-deb-" });
  console.log(
    await build(arch as Architecture, stage).finally(() => Deno.removeSync(stage, { recursive: true })),
  );
}

async function build(arch: Architecture, stage: string): Promise<string> {
  const { debian } = ARCHITECTURES[arch];
  const add = (path: string, contents: string | Uint8Array, mode = 0o644) => {
    Deno.mkdirSync(dirname(join(stage, path)), { recursive: true });
    writeFileSync(join(stage, path), contents, { mode });
  };
  await copyOwnLux9(join(stage, PROGRAM), arch, join(PROGRAM_ROOT, ".lux9", arch));
  for (const path of filesBelow(join(stage, PROGRAM))) {
    if (NEVER_EXECUTED.test(path)) Deno.chmodSync(join(stage, PROGRAM, path), 0o644);
  }
  Deno.mkdirSync(join(stage, "usr/bin"));
  Deno.symlinkSync("../lib/lux9/lux9", join(stage, "usr/bin/lux9"));
  add(PACKAGE_UNIT, packageUnitText(`${PROGRAM}/lux9`));
  add("usr/lib/sysusers.d/lux9.conf", `u lux9 - "Lux9 node" ${PACKAGE_FOLDER}\n`);
  add("usr/lib/tmpfiles.d/lux9.conf", `d ${PACKAGE_FOLDER} 0700 lux9 lux9\n`);
  add("usr/share/bash-completion/completions/lux9", `${SCRIPTS.bash}\n`);
  add("usr/share/zsh/vendor-completions/_lux9", `${SCRIPTS.zsh}\n`);
  add("usr/share/fish/vendor_completions.d/lux9.fish", `${SCRIPTS.fish}\n`);
  add("usr/share/man/man1/lux9.1.gz", gzipSync(manualPage(), BEST));
  add("usr/share/doc/lux9/changelog.gz", gzipSync(changelog(), BEST));
  add("usr/share/doc/lux9/NEWS.gz", gzipSync(Deno.readFileSync(join(PROGRAM_ROOT, "CHANGELOG.md")), BEST));
  Deno.symlinkSync(
    `../../../lib/lux9/${NOTICES_FILE}`,
    join(stage, "usr/share/doc/lux9", basename(NOTICES_FILE)),
  );
  add(
    "usr/share/lintian/overrides/lux9",
    Deno.readFileSync(new URL("debian/lintian-overrides", import.meta.url)),
  );
  for (const script of ["postinst", "prerm", "postrm"]) {
    add(`DEBIAN/${script}`, Deno.readFileSync(new URL(`debian/${script}`, import.meta.url)), 0o755);
  }
  add(
    "DEBIAN/control",
    `Package: lux9
Version: ${DEBIAN_VERSION}
Architecture: ${debian}
Maintainer: ${MAINTAINER}
Installed-Size: ${parseInt(execFileSync("du", ["-sk", stage], { encoding: "utf8" }))}
Depends: libc6 (>= 2.27), libgcc-s1 | libgcc1, systemd | systemd-sysusers, systemd | systemd-tmpfiles
Recommends: fuse3
Section: net
Priority: optional
Description: ${SUMMARY}
 Lux9 serves, syncs and computes files in a mesh of machines.
`,
  );
  execFileSync("chmod", ["-R", "u+w,go-w,a+rX", stage]);
  const path = resolve(Deno.env.get("INIT_CWD") ?? ".", folder, `lux9_${DEBIAN_VERSION}_${debian}.deb`);
  Deno.mkdirSync(dirname(path), { recursive: true });
  // Debian's dpkg reads zstd only since Debian 12.
  await runTool("dpkg-deb", ["--root-owner-group", "-Zgzip", "-z6", "--build", stage, path]);
  return path;
}

/** In the format of deb-changelog(5). */
function changelog(): string {
  const date = Deno.statSync(join(PROGRAM_ROOT, "CHANGELOG.md")).mtime!.toUTCString().replace("GMT", "+0000");
  return `lux9 (${DEBIAN_VERSION}) unstable; urgency=medium

  * Lux9 ${VERSION}. NEWS.gz lists the changes.

 -- ${MAINTAINER} <>  ${date}
`;
}

function manualPage(): string {
  const commands = [...Map.groupBy(COMMANDS, ({ group }) => group)].flatMap(([group, rows]) => [
    `.SS ${group}`,
    ...rows.map(({ name, summary }) => `.TP\n.B ${name}\n\\&${summary}`),
  ]);
  return `.TH LUX9 1 "" "Lux9 ${VERSION}"
.SH NAME
lux9 - ${SUMMARY}
.SH SYNOPSIS
.B lux9
COMMAND [OPTION...] [ARGUMENT...]
.SH DESCRIPTION
.B lux9 help COMMAND
shows the options of a command, with examples.
.B sudo -u lux9 lux9
talks to the node of lux9.service.
.SH COMMANDS
${commands.join("\n")}
.SH EXIT STATUS
${exitsText()}
.SH FILES
.TP
~/.local/share/lux9
The node's home. That of lux9.service is below ${PACKAGE_FOLDER}, and stays when the package is removed.
.TP
${PROGRAM}/docs
The whole manual.
`.replaceAll("-", "\\-");
}
