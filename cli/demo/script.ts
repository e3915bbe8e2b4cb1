/** The steps of `lux9 demo`. They are ordinary shell commands, and each step checks its own result. */
import { holderOf } from "../../node/home/mod.ts";
import { fuseMissing } from "../mount/fuse_missing.ts";
import { findTool } from "../base/system_tools.ts";
import type { Stage } from "./stage.ts";

/** The command with which beta prints a file of its tree. */
type Reader = (path: string) => string;

const SHOUT = `cat > shout.ts <<'EOF'
export default function* (input: Lux9.Input) {
  for (const line of input.lines()) yield \`\${line.toUpperCase()}!\\n\`;
}
EOF`;

const POLICY = `lux9 put - /policies/private.yaml <<'EOF'
rules:
  - { deny: read, who: "node:beta", path: /data/hello.txt }
EOF`;

export async function playScript(stage: Stage): Promise<void> {
  await startMesh(stage);
  const read = await mountTree(stage);
  await computeFile(stage, read);
  await mergeDocument(stage, read);
  await holdLock(stage);
  await denyRead(stage, read);
}

async function startMesh(stage: Stage): Promise<void> {
  stage.heading("1. Three nodes form a mesh");
  stage.explain("A node is a running Lux9, and a mesh is a group of nodes that trust each other.");
  stage.explain(`These live in ${stage.folder}, and only this machine can reach them.`);
  await stage.run("alpha", "lux9 mesh init demo --name alpha");
  await stage.run("alpha", "lux9 up --detach");
  await stage.run("alpha", "lux9 invite --uses 2 > invitation");
  await stage.runOn(
    ["beta", "gamma"],
    (node) => `lux9 up --detach --join "$(cat invitation)" --name ${node}`,
  );
}

async function mountTree(stage: Stage): Promise<Reader> {
  stage.heading("2. beta mounts its tree");
  stage.explain(
    "The tree is all that a node serves. A mount shows it as a folder, with the other nodes under /n.",
  );

  const missing = fuseMissing();
  if (missing === undefined) {
    await stage.run("beta", "mkdir tree");
    for (const option of findTool("9pfuse") ? ["--with 9pfuse ", ""] : [""]) {
      if ((await stage.attempt("beta", `lux9 mount ${option}tree`)).code !== 0) continue;
      stage.explain(
        option
          ? "The demo uses 9pfuse, Plan 9's client. For daily work, leave out --with: Lux9's own mount has fewer limits."
          : "The demo uses Lux9's own mount.",
      );
      await stage.expect("beta", "ls tree/n", /alpha[^]*gamma/);
      return (path) => `cat tree${path}`;
    }
  }
  stage.explain(`${missing ?? "Mounting does not work here"}. The demo uses commands instead of a mount.`);
  return (path) => `lux9 cat ${path}`;
}

async function computeFile(stage: Stage, read: Reader): Promise<void> {
  stage.heading("3. alpha installs a translator, and beta reads the file that it computes");
  stage.explain(
    "A translator is a small program that computes one file from another, in a WebAssembly sandbox.",
  );
  await stage.run("alpha", SHOUT);
  await stage.run("alpha", "lux9 translator install shout.ts");
  if (!stage.hasLandlock) {
    stage.explain("This kernel has no Landlock, so that sandbox is the only fence around the translator.");
  }
  await stage.run("alpha", "echo 'every file is a function' | lux9 put - /data/hello.txt");
  stage.explain(
    "A file whose name ends in .fn is a recipe. This one makes loud.txt appear, computed from hello.txt.",
  );
  await stage.run("alpha", "printf 'from: hello.txt\\npipe: shout\\n' | lux9 put - /data/loud.txt.fn");
  stage.explain("Other nodes see only what they are allowed. With --compute, that includes computed files.");
  await stage.run("alpha", "lux9 mesh allow beta /data --compute");
  await stage.expect("beta", read("/n/alpha/data/loud.txt"), /^EVERY FILE IS A FUNCTION!\n$/);
}

async function mergeDocument(stage: Stage, read: Reader): Promise<void> {
  stage.heading("4. Two nodes edit one document while they are cut off, and the edits merge");
  stage.explain("A volume stores files with their history. Each node that subscribes to it keeps a copy.");
  await stage.run("alpha", "lux9 volume create state && lux9 share state");
  await stage.run("beta", "lux9 subscribe state");
  stage.explain(
    "A server is a program that adds files to the tree. This one keeps JSON documents that merge.",
  );
  if (!stage.hasLandlock) {
    stage.explain(
      "Without Landlock, the kernel cannot keep a server from your other files, so a node refuses to start one.",
    );
    stage.explain(
      "The demo's nodes make an exception for this built-in server, by withoutLandlock in their lux9.yaml.",
    );
  }
  await stage.runOn(
    ["alpha", "beta"],
    () => "lux9 server add documents --at /docs --option store=/vol/state",
  );
  stage.explain("Saving a file in /docs/edit changes the document of that name in /docs.");
  await stage.run("alpha", `echo '{"buy": ["milk"]}' | lux9 put - /docs/edit/list.json`);
  await stage.expect("beta", read("/docs/list.json"), /milk/);
  stage.explain("beta goes offline. Then alpha adds tea, and beta adds bread.");
  await stage.run("beta", "lux9 mesh pause");
  const edits = { alpha: `s/"milk"/"tea", "milk"/`, beta: `s/"milk"/"milk", "bread"/`, gamma: "" };
  await stage.runOn(
    ["alpha", "beta"],
    (node) => `lux9 cat /docs/edit/list.json | sed '${edits[node]}' | lux9 put - /docs/edit/list.json`,
  );
  await stage.expect("beta", read("/docs/list.json"), /\[\s*"milk",\s*"bread"/);
  stage.explain("beta comes back, and both nodes get both edits.");
  await stage.run("beta", "lux9 mesh resume");
  const merged = /"tea",\s*"milk",\s*"bread"/;
  await stage.expect("beta", read("/docs/list.json"), merged);
  await stage.expect("alpha", "lux9 cat /docs/list.json", merged);
}

async function holdLock(stage: Stage): Promise<void> {
  stage.heading("5. A lock survives the death of a node");
  stage.explain(
    "Voters are the nodes that confirm locks, and the files in /agreed. Two of these three are enough.",
  );
  await stage.run("alpha", "lux9 mesh voters add beta gamma");
  await stage.expect("alpha", "lux9 mesh voters | head -3", /^(\w+ +in reach\n){3}/);
  stage.explain("beta takes the lock named deploy, kills gamma, and writes a file.");
  stage.explain("With --fence, the voters accept the write only while beta still holds the lock.");
  const write = 'echo "written under the lock" | lux9 put --fence "$LUX9_LOCK:$LUX9_FENCE" - /agreed/note';
  await stage.run(
    "beta",
    `lux9 lock deploy -- sh -c 'kill -9 ${holderOf(stage.homeOf("gamma"))} &&\n  ${write}'`,
  );
  stage.explain("--final reads only what the voters have confirmed.");
  await stage.expect("alpha", "lux9 cat --final /agreed/note", /^written under the lock\n$/);
}

async function denyRead(stage: Stage, read: Reader): Promise<void> {
  stage.heading("6. alpha denies beta a read");
  stage.explain("A policy is a file of rules that say who may do what. It applies as soon as it is saved.");
  await stage.expect("beta", read("/n/alpha/data/hello.txt"), /^every file/);
  await stage.run("alpha", POLICY);
  await stage.expect("beta", read("/n/alpha/data/hello.txt"), /permission denied/i, { fails: true });
}
