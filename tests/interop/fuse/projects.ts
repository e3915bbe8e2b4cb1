/** What developers do in a mount, at full size. */
import { asUser, NOBODY } from "../../support/privileges.ts";
import { run } from "../command.ts";
import { writeSourceTar } from "../flows/source.ts";
import { sh } from "./rig.ts";

const FILES = 10_000;

/** By the program that each needs. They run in the mount, $1; $2 is on the disk. */
const PROJECTS = {
  git: `cd "$2"; mkdir origin; cd origin; tar -xf ../source.tar; git init -q; git add -f .
    git -c gc.auto=0 -c user.name=T -c user.email=t@example.org commit -qm all
    cd "$1"; git clone -q "file://$2/origin" clone; cd clone; git gc -q; git fsck --full
    test -z "$(git status --porcelain)"; test "$(git ls-files | wc -l)" -ge ${FILES}`,
  npm: `mkdir node; cd node; npm init -y; npm install --no-audit typescript@5.6.3
    echo 'const n: number = 42; console.log(n)' >main.ts; npx tsc --lib es5,dom --skipLibCheck main.ts; test "$(node main.js)" = 42`,
  cargo:
    `cargo new -q rust; cd rust; cargo run -q | grep Hello; sed -i s/Hello/Again/ src/main.rs; cargo run -q | grep Again`,
  vim:
    `echo one >text; vim -u NONE -es -c 'set backup backupskip=' -c s/one/two/ -c wq text; grep two text; grep one text~`,
};

/** Runs each as an ordinary user, or as root where only root has the program. Returns a line for each; throws at a failure. */
export async function buildProjects(mounted: string): Promise<string[]> {
  await using stack = new AsyncDisposableStack();
  const home = stack.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
  const folder = `${mounted}/projects`;
  await writeSourceTar(`${home}/source.tar`, FILES);
  await sh(`chmod 755 "$1"; mkdir "$2"; chown ${NOBODY}:${NOBODY} "$2" "$3"`, mounted, folder, home);
  const user = [...asUser(), "env", `HOME=${home}`];
  const lines: string[] = [];
  for (const [program, script] of Object.entries(PROJECTS)) {
    const isUsers = (await run(user[0], [...user.slice(1), program, "--version"])).code === 0;
    await sh('exec "$@"', ...(isUsers ? user : []), "sh", "-ec", `cd "$1"; ${script}`, "sh", folder, home);
    lines.push(`${program} as ${isUsers ? "an ordinary user" : "root"}`);
  }
  return lines;
}
