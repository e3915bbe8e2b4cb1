import { Errno, errnoOf, type FileServer, O, type RequestContext, S } from "../../../9p/mod.ts";

/** A small real example for `/data`: things to list, read, search and sort. */
const FILES: Record<string, string> = {
  "README.txt": `Welcome to your tree. These are ordinary files: edit them, move them, throw them away.

  sensors/    a day of readings, one line a reading
  notes/      text to search in
  bin/        a script that runs from the mount

Two of them are computed when they are read: sensors/today.json and notes/plan.html. The recipes beside them, whose names
end in .fn, say from what and by which translators. Change a recipe or what it reads, and read the file again. Without a
recipe, by a path: /x/csv2json/data/sensors/today.csv. The translators are in /translators; "lux9 explain" tells more.

Next to them, in the same tree: /log/events tells of each change as it is made, /log/errors why something failed,
/ns what is mounted where, and a line written to /ctl changes it.
`,
  "notes/plan.md": `# Plan

- mount the tree on the laptop
- bind the photo folder beside the notes
- read /log/events while copying
`,
  "notes/9p.md": `# 9P in a page

A client sends T-messages, the server answers each with an R-message of the same tag.
Tversion, Tattach and Twalk find a file; Topen, Tread, Twrite and Tclunk use it.
`,
  "bin/hottest.sh": `#!/bin/sh
# The hottest reading of each sensor, from the file beside this one.
sort -t, -k3,3nr "$(dirname "$0")/../sensors/today.csv" | awk -F, '!seen[$2]++ { print $2, $3 }' | sort
`,
  "sensors/today.csv": readings(),
  "sensors/today.json.fn": `# Makes today.json appear beside this file: the readings as JSON.
from: today.csv
pipe:
  - csv2json:header=false
  - "jq:map({time: .[0], sensor: .[1], celsius: (.[2] | tonumber)})"
`,
  "notes/plan.html.fn": `# Makes plan.html appear beside this file.
from: plan.md
pipe: md2html:title=Plan
`,
};

/** Writes the files that are not there yet below `/data`, and says how many these were. `tree` is a direct session's. */
export async function fillDemo(tree: FileServer<object>, call: RequestContext): Promise<number> {
  const server = tree as Required<typeof tree>;
  const held = (node: object) => {
    server.hold(node);
    return node;
  };
  const root = held(await server.attach("", call));
  const data = held(await server.walk(root, "data", call));
  const uid = call.user.name;
  let made = 0;
  for (const [path, text] of Object.entries(FILES)) {
    const [name, folder] = path.split("/").reverse();
    if (folder) await unlessThere(() => server.make(data, folder, { mode: S.IFDIR | 0o755, uid }, call));
    const dir = folder ? held(await server.walk(data, folder, call)) : data;
    const mode = S.IFREG | (name.endsWith(".sh") ? 0o755 : 0o644);
    // A file that somebody has changed since stays as it is.
    await unlessThere(async () => {
      const { node, handle } = await server.create(dir, name, { mode, uid }, O.WRONLY | O.EXCL, call);
      held(node);
      const bytes = new TextEncoder().encode(text);
      for (let at = 0; at < bytes.length;) {
        at += await server.write(node, handle, at, bytes.subarray(at), call);
      }
      await server.close(node, handle, call);
      made++;
    });
  }
  return made;
}

async function unlessThere(make: () => unknown): Promise<void> {
  try {
    await make();
  } catch (thrown) {
    if (errnoOf(thrown) !== Errno.EEXIST) throw thrown;
  }
}

/** Three sensors, every quarter of an hour, the same on every machine. */
function readings(): string {
  const sensors = [["attic", 21, 6], ["cellar", 12, 1], ["garden", 9, 8]] as const;
  const lines = Array.from({ length: 96 }, (_, i) => {
    const hour = String(Math.floor(i / 4)).padStart(2, "0");
    const minute = String((i % 4) * 15).padStart(2, "0");
    return sensors.map(([name, mean, swing]) => {
      const celsius = mean - swing * Math.cos((i / 96) * 2 * Math.PI);
      return `${hour}:${minute},${name},${celsius.toFixed(1)}\n`;
    }).join("");
  });
  return lines.join("");
}
