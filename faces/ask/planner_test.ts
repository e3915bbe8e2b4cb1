import assert from "node:assert/strict";
import type { Choice } from "./choices.ts";
import { canHarm, WORDINGS } from "./harm/wordings.ts";
import { INTENTS } from "./intents/catalogue.ts";
import { nameOf } from "./intents/intent.ts";
import { timeText } from "./language/times.ts";
import type { Share, Surroundings } from "./names/surroundings.ts";
import { type Model, type PlanOptions, planRequest } from "./planner.ts";

const NOW = new Date(2026, 2, 4, 15, 20, 10);
const YESTERDAY = timeText(new Date(2026, 2, 3, 15, 20, 10));
const PATHS =
  `/data/ /data/docs/ /data/old/ /vol/photos/ /host/ /data/budget.ods /data/plan.md /data/docs/plan.md
  /data/docs/Tax_Return.pdf /data/todo.txt /data/-rf /data/a;b$(c).txt /host/song.mp3 /data/todo.txt.conflict-Qm4-1c`;
const AROUND: Surroundings = {
  volumes: [
    { name: "data", at: ["/data"], snapshots: [{ name: "friday", time: "", by: "" }] },
    { name: "photos", at: ["/vol/photos"], snapshots: [] },
  ],
  offered: ["music"],
  shares: [],
  nodes: ["beta", "gamma"],
  servers: ["kv"],
  mounts: ["/", "/data", "/vol/photos", "/host", "/data/old/inner"],
  entries: PATHS.split(/\s+/).map((path) => ({
    path: path.replace(/\/$/, ""),
    isFolder: path.endsWith("/"),
  })),
  isComplete: true,
};

async function ask(request: string, options: PlanOptions = {}) {
  return (await planRequest(request, { around: AROUND, now: NOW, ...options })).answer;
}

Deno.test("planRequest fills the operands from the request and the tree", async () => {
  const commands: Readonly<Record<string, string>> = {
    "bring back budget.ods as it was yesterday": `restore /data/budget.ods ${YESTERDAY}`,
    "restroe budget.ods from friday": "restore /data/budget.ods friday",
    "revert budget.ods to the previous version": "restore /data/budget.ods",
    "restore docs from friday": "snapshot restore data friday /data/docs",
    "make a link to todo.txt": "share-link /data/todo.txt",
    "am I backed up": "status --short",
    "roll the photos volume back to yesterday": `snapshot restore photos ${YESTERDAY} /vol/photos`,
    "delete plan.md in docs": "rm /data/docs/plan.md",
    "delete budget.ods and todo.txt": "rm /data/budget.ods /data/todo.txt",
    "remove the docs folder": "rm -r /data/docs",
    'delete "-rf"': "rm /data/-rf",
    "who changed my tax return": "history /data/docs/Tax_Return.pdf",
    "move todo.txt and budget.ods into docs": "mv /data/todo.txt /data/budget.ods /data/docs",
    "rename the docs folder to papers": "mv /data/docs /data/papers",
    "rename todo.txt to todo2.txt": "mv /data/todo.txt /data/todo2.txt",
    "make a copy of todo.txt in docs": "cp /data/todo.txt /data/docs",
    "create a folder called taxes in docs": "mkdir -p /data/docs/taxes",
    "upload ~/scan.pdf to docs": "put ~/scan.pdf /data/docs",
    'take a snapshot of photos called "before the move"': "snapshot create photos before-the-move",
    "keep 30 days of history in photos": "volume retention photos --daily 30",
    "share photos with beta and gamma, read-only": "share photos --with beta,gamma --read-only",
    "I don't want to share photos anymore": "unshare photos",
    "copy my photos to /media/usb": "get -r /vol/photos /media/usb",
    "keep ~/notes in sync like dropbox": "folder add ~/notes /data/notes",
    "subscribe to music": "subscribe music",
    "pause syncing, I'm on mobile data": "mesh pause",
    'run "make -j4 test" on beta': "cpu beta -- make -j4 test",
    "search for --help in docs": "search help --in /data/docs",
    "resolve the conflict in todo.txt": "conflicts resolve /data/todo.txt.conflict-Qm4-1c",
    "why can't I write to budget.ods": "why /data/budget.ods",
    "erase all versions of todo.txt": "volume purge /data/todo.txt --yes",
  };
  for (const [request, command] of Object.entries(commands)) {
    const { plans, question } = await ask(request);
    assert.equal(plans[0]?.argv.join(" "), command, `${request}: ${question}`);
    assert.ok(plans.length <= 3);
  }
});

Deno.test("planRequest keeps a name as one word, and puts --home before a program's words", async () => {
  const [odd] = (await ask(`delete "a;b$(c).txt"`)).plans;
  assert.deepEqual([odd.argv, odd.command], [["rm", "/data/a;b$(c).txt"], "lux9 rm '/data/a;b$(c).txt'"]);
  const [remote] = (await ask("run make on beta", { home: "/h" })).plans;
  assert.deepEqual(remote.argv, ["cpu", "beta", "--home", "/h", "--", "make"]);
});

Deno.test("planRequest says what is doubtful, what is missing, and what cannot be undone", async () => {
  const first = async (request: string) => (await ask(request)).plans[0];
  assert.match((await first("print plan.md")).notes.join(), /could also be \/data\/docs\/plan.md/);
  assert.match((await first("print budgte.ods")).notes.join(), /Nothing is named "budgte.ods"/);
  assert.match(
    (await first("move /data/plan.md to docs")).notes.join(),
    /\/data\/docs\/plan.md exists, and is replaced/,
  );
  for (const request of ["delete nowhere.txt", "delete budget.ods in docs", "delete todo2.txt"]) {
    const { argv, missing, notes } = await first(request);
    assert.deepEqual([argv, missing], [["rm", "PATH"], ["PATH"]], request);
    assert.match(notes.join(), /was not found/);
  }
  assert.deepEqual((await first("delete todo.txt")).safeguard, {
    kind: "snapshot",
    places: [{ volume: "data", path: "/data/todo.txt", inside: "/todo.txt" }],
  });
  for (const request of ["delete song.mp3", "delete the folder /data/old", "purge todo.txt", "revoke beta"]) {
    const { changes, undoable, undo } = await first(request);
    assert.deepEqual([changes, undoable], [true, false], request);
    assert.match(undo, /^Cannot be undone/);
  }
});

Deno.test("planRequest offers no plan that the tree rules out", async () => {
  const impossible = {
    "delete /data/todo.txt": "unmount",
    "unmount todo.txt": "unmount",
    "print the docs folder": "cat",
    "versions of song.mp3": "history",
  };
  for (const [request, command] of Object.entries(impossible)) {
    assert.ok((await ask(request)).plans.every(({ argv }) => argv[0] !== command), request);
  }
  assert.deepEqual((await ask("unmount /host")).plans[0].argv, ["unmount", "/host"]);
});

Deno.test("planRequest asks back negated, vague and sweeping requests, whatever a model says", async () => {
  const eager: Model = () => Promise.resolve(new Map([["status", 100]]));
  const questions = {
    "what not to do": [
      "don't restore budget.ods",
      "never share photos",
      "I'd prefer you didn't delete todo.txt",
      "I do not want to delete todo.txt",
      "todo.txt must not be removed",
    ],
    "very much": [
      "delete everything",
      "remove all snapshots",
      "delete *.txt",
      "delete /data",
      "revoke all nodes",
    ],
    "exceptions": ["delete the docs folder except plan.md"],
    "no condition": ["delete todo.txt tomorrow"],
    "what should be done with it": ["remove it", "fix it", "restore", "delete the old stuff"],
    "never shell text": ["list docs; rm -rf ~", "delete $(cat list)"],
  };
  for (const [words, requests] of Object.entries(questions)) {
    for (const request of requests) {
      for (const models of [[], [eager]]) {
        const { question = "", plans } = await ask(request, { models });
        assert.ok(
          question.includes(words) && plans.length === 0,
          `${request}: ${question || plans[0].command}`,
        );
      }
    }
  }
  for (const request of ["", "?", "order me a pizza"]) {
    assert.match((await ask(request)).question!, /no command/);
  }
});

Deno.test("planRequest puts an earlier choice first, also for another file, and for no other request", async () => {
  const { answer, traits } = await planRequest("open todo.txt", { around: AROUND });
  const [usual, { intent }] = answer.plans;
  const choices: Choice[] = [{ time: "", request: "", command: "", traits, intent }];
  assert.equal((await ask("open budget.ods")).plans[0].intent, usual.intent);
  assert.equal((await ask("open budget.ods", { choices })).plans[0].intent, intent);
  assert.deepEqual(await ask("how big is todo.txt", { choices }), await ask("how big is todo.txt"));
});

Deno.test("planRequest refuses long requests and control characters, and survives any mix of words", async () => {
  await assert.rejects(ask("a".repeat(501)), /501 characters, and 500 are allowed/);
  await assert.rejects(ask("show \x1b[2J"), /control characters/);
  const words =
    `delete restore move to as in called new folder snapshot constructor __proto__ toString " ' / .. ~ - --yes friday
    yesterday 9999-99-99 budget.ods /data/x/../.. docs beta kv run on 5GB 🦆 not all copy upload share`.split(
      /\s+/,
    );
  let seed = 1;
  for (let i = 0; i < 60; i++) {
    const request = Array.from(
      { length: 1 + i % 6 },
      () => words[(seed = seed * 48271 % 2147483647) % words.length],
    ).join(" ");
    for (const { argv, intent } of (await ask(request)).plans) {
      assert.ok(argv.every((word) => typeof word === "string" && word !== ""), request);
      // Only a plan's own template brings options.
      assert.ok(
        !argv.includes("--yes") || /^(volume (purge|rm)|mesh leave)/.test(intent) || argv.includes("--"),
        request,
      );
    }
  }
});

Deno.test("planRequest offers no removal of a guessed or ambiguous name, or of the folder around the object", async () => {
  const eager: Model = () => Promise.resolve(new Map([["rm", 100]]));
  const questions = {
    "delete plan.md": /could be \/data\/plan.md or \/data\/docs\/plan.md/,
    "delete budgte.ods": /the nearest is \/data\/budget.ods/,
    "delete the screenshots in my docs folder": /no place for "screenshots".*lux9 help rm/,
  };
  for (const [request, question] of Object.entries(questions)) {
    for (const models of [[], [eager]]) {
      assert.match((await ask(request, { models })).question ?? "", question);
    }
  }
});

Deno.test("planRequest keeps the nodes and limits of a volume that is shared already", async () => {
  const plan = async (request: string, terms: Partial<Share>) => {
    const shares = [{ names: ["photos", "~/pics"], with: ["beta"], isReadOnly: false, ...terms }];
    const [{ argv, notes }] = (await ask(request, { around: { ...AROUND, shares } })).plans;
    return [argv.join(" "), ...notes];
  };
  assert.deepEqual(await plan("share photos with gamma", { isReadOnly: true, require: "tpm" }), [
    "share photos --with beta,gamma --read-only --require tpm",
  ]);
  assert.deepEqual((await plan("share ~/pics with gamma", {}))[0], "share ~/pics --sync --with beta,gamma");
  assert.deepEqual(await plan("share photos with everyone", {}), ["share photos --with all"]);
  assert.deepEqual(await plan("share photos read-only", {}), [
    "share photos --with beta --read-only",
    "It becomes read-only for the nodes that have it already.",
  ]);
  assert.deepEqual(await plan("share photos with gamma", { with: undefined }), [
    "share photos --with gamma",
    "It is shared with all nodes now: the others stop getting it.",
  ]);
});

Deno.test("planRequest does not overwrite a file to restore a copy of it", async () => {
  for (
    const request of ["restore a copy of budget.ods from friday", "restore budget.ods from friday as a copy"]
  ) {
    assert.deepEqual(
      (await ask(request)).plans.filter(({ argv }) => argv.includes("restore") && argv.length > 1),
      [],
    );
  }
});

Deno.test("every intent that can harm has a wording", () => {
  assert.deepEqual(Object.keys(WORDINGS).sort(), INTENTS.filter(canHarm).map(nameOf).sort());
});

Deno.test("a how-to question gets its page, and an order none", async () => {
  const pages = {
    "how do I back up to S3": "docs/guide/backup.md",
    "how can I move over from Syncthing?": "docs/guide/sync.md",
    "how to use WebDAV on Windows": "docs/how-to/webdav.md",
    "how do I get a deleted file back": "docs/guide/recovery.md",
    "how do quotas work": "docs/reference/policies.md",
    "how do I bake bread": undefined,
    "back up photos": undefined,
  };
  const got = await Promise.all(
    Object.keys(pages).map(async (request) => [request, (await ask(request)).page]),
  );
  assert.deepEqual(Object.fromEntries(got), pages);
});

Deno.test("a request without a plan gets a section of the guide", async () => {
  const { plans, page, section } = await ask("my machines do not connect");
  assert.deepEqual([plans, page, section], [[], "docs/guide/troubleshooting.md", "Machines do not connect"]);
  assert.equal((await ask("what is the weather")).page, undefined);
});

Deno.test("asking for a deleted file is no order to remove one", async () => {
  for (
    const request of [
      "how do I get a deleted file back",
      "get my deleted todo.txt",
      "I want the removed todo.txt",
    ]
  ) {
    assert.deepEqual((await ask(request)).plans.filter(({ argv }) => argv[0] === "rm"), [], request);
  }
  assert.equal((await ask("how do I get a deleted file back")).plans[0].argv[0], "restore");
});
