/**
 * Which folder may import which: one row a folder, checked by `deno task imports`.
 *
 * A part is a folder with one door, its mod.ts. `*` stands for one name, so that every server is a part of its own.
 * Files of one part import each other freely, and a test beside the code imports what it needs. The first row whose pattern fits is the one that holds.
 */
export interface ImportRule {
  readonly part: string;
  /** The parts it may import, through their doors. */
  readonly mayImport: readonly string[];
  /** Said to whoever breaks it. */
  readonly reason: string;
  /** Past the doors as well. Only for what no part may import itself. */
  readonly pastDoors?: boolean;
  /** It has no mod.ts: each file is imported by itself, so that a command loads only those that it uses. */
  readonly isOpen?: boolean;
}

/**
 * Files that may be imported past the door of their part. Either every command loads them, and the whole part would slow its start
 * (cli/start_test.ts), or the state Worker does, or only a node with servers needs them.
 */
export const SIDE_DOORS: readonly string[] = [
  "9p/client_only.ts",
  "9p/name_bytes.ts",
  "9p/qid.ts",
  "node/advice/disk_samples.ts",
  "node/folders/settings.ts",
  "node/home/folder.ts",
  "node/links/settings.ts",
  "node/quotas/settings.ts",
  "node/update/settings.ts",
  "releases/versions/program.ts",
  "servers/computed/xattrs.ts",
  "servers/host/libc/mod.ts",
  "servers/host/mounts/mount_table.ts",
  "servers/remote/handover/mod.ts",
  "state/volume/for_worker.ts",
  "supervisor/confine/for_sandbox.ts",
  "supervisor/confine/schema.ts",
  "supervisor/swap_step.ts",
];

export const IMPORT_RULES: readonly ImportRule[] = [
  {
    part: "9p",
    mayImport: [],
    reason: "the protocol stands alone, so that anybody can serve 9P with it",
  },
  {
    part: "lib",
    mayImport: [],
    reason: "every part may import it, so it knows only os/",
    isOpen: true,
  },
  {
    part: "os/*",
    mayImport: [],
    reason: "every part may import it, so it knows none of them",
  },
  {
    part: "os",
    mayImport: [],
    reason: "a process sets itself up before anything else is loaded",
  },
  {
    part: "supervisor/confine",
    mayImport: [],
    reason: "it confines a process, and knows nothing of its work",
  },
  {
    part: "supervisor/pages",
    mayImport: [],
    reason: "a pool is memory and its owners; the messages that move pages are the protocol's",
  },
  {
    part: "supervisor",
    mayImport: ["supervisor/confine"],
    reason: "it starts, watches and ends children, and knows nothing of their work",
  },
  {
    part: "policies/text",
    mayImport: ["yaml", "policies"],
    reason: "every node of a mesh must judge a policy's text alike, so it knows no node",
  },
  {
    part: "policies",
    mayImport: [],
    reason: "the decision is a pure function; who asks is somebody else",
  },
  {
    part: "yaml",
    mayImport: [],
    reason: "reading a text by a schema knows no particular text",
  },
  {
    part: "mesh/dag",
    mayImport: [],
    reason: "the order of blocks is a pure function; clock, network and disk are arguments",
  },
  {
    part: "signing",
    mayImport: [],
    reason: "keys sign bytes, whatever these say",
  },
  {
    part: "mesh/member",
    mayImport: ["signing"],
    reason: "who belongs to a mesh is a function of signed operations; clock, disk and network are arguments",
  },
  {
    part: "mesh/tls",
    mayImport: ["9p", "signing", "mesh/member"],
    reason: "a direct stream proves two keys; who may use it is decided by whoever listens",
  },
  {
    part: "mesh/p2p",
    mayImport: ["9p", "supervisor", "mesh/member", "mesh/tls"],
    reason: "libp2p connects proven keys and carries their bytes; it does not decide whom to dial",
  },
  {
    part: "mesh/port_mapping",
    mayImport: ["9p", "supervisor", "mesh/net"],
    reason: "it asks a router to forward a port, and knows no member",
  },
  {
    part: "mesh/presence",
    mayImport: [],
    reason: "the simulator runs it as a node does; clock and network are arguments",
  },
  {
    part: "mesh/legacy/net",
    mayImport: ["9p", "mesh/member", "mesh/p2p", "mesh/tls"],
    reason: "it holds links with nodes without libp2p, and goes with the support of their release",
  },
  {
    part: "mesh/net",
    mayImport: ["9p", "mesh/legacy/net", "mesh/member", "mesh/p2p", "mesh/presence", "mesh/tls"],
    reason: "connections carry bytes to a proven key, and know nothing of what is in them",
  },
  {
    part: "mesh/ledger",
    mayImport: ["mesh/dag", "mesh/finality", "mesh/member"],
    reason: "every node computes the same state from the same blocks; how they came is not its matter",
  },
  {
    part: "mesh/replica",
    mayImport: ["mesh/dag", "mesh/finality", "mesh/ledger"],
    reason: "the simulator runs it as a node does; clock, keys, disk and network are arguments",
  },
  {
    part: "mesh/copies",
    mayImport: ["9p", "mesh/member", "signing", "state/volume", "state/worker"],
    reason:
      "it keeps copies equal over any stream to a peer; who connects, and who is a member, is told to it",
  },
  {
    part: "mesh/attest",
    mayImport: ["9p", "mesh/member", "mesh/membership", "mesh/tpm"],
    reason: "it carries and judges reports; node/attest measures the node",
  },
  {
    part: "mesh/membership",
    mayImport: ["9p", "mesh/member", "mesh/net", "mesh/presence", "mesh/tpm", "mesh/home", "state/disk"],
    reason: "who is a member and who is there is known without a tree; what to do with members is told to it",
  },
  {
    part: "mesh/agreed",
    mayImport: ["9p", "signing", "policies/text", "mesh/*", "state/disk"],
    reason: "it gives a replica a disk, peers and files; a service puts it into the tree",
  },
  {
    part: "mesh/home",
    mayImport: [],
    reason: "commands and idle nodes look at the mesh's files without loading the mesh",
  },
  {
    part: "mesh/legacy/copies",
    mayImport: ["mesh/member", "mesh/membership"],
    reason: "it only keeps streams open, and goes with the support of the release without libp2p",
  },
  {
    part: "mesh/volumes",
    mayImport: [
      "9p",
      "mesh/copies",
      "mesh/legacy/copies",
      "mesh/member",
      "mesh/membership",
      "mesh/net",
      "mesh/presence",
      "state/*",
    ],
    reason: "it decides which volumes are replicated with whom; node/mesh stores and mounts them",
  },
  {
    part: "mesh/exports",
    mayImport: ["9p", "policies"],
    reason: "every node loads it, so it needs nothing else of the mesh",
  },
  {
    part: "mesh/peers",
    mayImport: [
      "9p",
      "namespace",
      "servers/remote",
      "mesh/exports",
      "mesh/member",
      "mesh/membership",
      "mesh/net",
    ],
    reason: "it mounts other nodes into a namespace that is passed to it",
  },
  {
    part: "mesh/control",
    mayImport: ["9p", "servers/ctl", "servers/log", "mesh/*"],
    reason: "it makes the files of /mesh; node/mesh mounts them",
  },
  {
    part: "mesh/*",
    mayImport: ["9p", "mesh/dag"],
    reason: "the mesh carries bytes between nodes and knows no tree; node/ wires the two together",
  },
  {
    part: "state/entries",
    mayImport: [],
    reason: "how copies write what they changed is data, which all of them read alike",
  },
  {
    part: "state/tree",
    mayImport: ["state/entries"],
    reason: "the rules of the replicated tree are pure, so that a simulator runs them",
  },
  {
    part: "state/record",
    mayImport: ["signing", "state/tree"],
    reason: "what copies tell each other is data, checked by rules that all of them share",
  },
  {
    part: "state/sync",
    mayImport: ["state/record", "state/tree"],
    reason: "the exchange is a state machine: storage, clock and network are arguments",
  },
  {
    part: "state/disk",
    mayImport: ["supervisor"],
    reason: "a disk is files and their durability; what they hold is somebody else's",
  },
  {
    part: "state/log",
    mayImport: ["state/disk"],
    reason: "the log keeps records in order and knows nothing of what they say",
  },
  {
    part: "state/chunks",
    mayImport: ["state/disk"],
    reason: "the chunk store keeps bytes by their hash; where each is, an index that is handed to it knows",
  },
  {
    part: "state/operation",
    mayImport: ["9p"],
    reason: "an operation is data; who does it and who keeps it are apart",
  },
  {
    part: "state/store",
    mayImport: ["9p", "state/operation", "state/record", "state/tree"],
    reason: "the database keeps rows; what is done to them is decided by who applies operations",
  },
  {
    part: "state/guard",
    mayImport: ["state/disk"],
    reason: "the guard knows pages and their sums; what is in them is the database's",
  },
  {
    part: "state/text",
    mayImport: ["state/tree"],
    reason: "merging texts is a pure function, which all copies compute alike",
  },
  {
    part: "state/automerge",
    mayImport: ["state/text", "state/tree"],
    reason: "Automerge keeps documents for whoever has a tree; who only reads the index does without",
  },
  {
    part: "state/volume",
    mayImport: [
      "9p",
      "supervisor",
      "state/disk",
      "state/log",
      "state/chunks",
      "state/operation",
      "state/store",
      "state/record",
      "state/guard",
    ],
    reason:
      "the main isolate logs and reads; what it has no need of, as Automerge, costs an idle node memory",
  },
  {
    part: "state/contents",
    mayImport: [
      "state/chunks",
      "state/disk",
      "state/guard",
      "state/log",
      "state/operation",
      "state/store",
      "state/text",
      "state/tree",
    ],
    reason: "contents are bytes; which file has them, whoever applies operations knows",
  },
  {
    part: "state/collect",
    mayImport: ["9p", "state/chunks", "state/contents", "state/guard", "state/store", "state/volume"],
    reason: "what nothing refers to is found by the rows alone",
  },
  {
    part: "state/documents",
    mayImport: [
      "9p",
      "state/automerge",
      "state/chunks",
      "state/contents",
      "state/operation",
      "state/record",
      "state/store",
      "state/sync",
      "state/tree",
    ],
    reason: "documents and index change together; when they do is decided by who applies operations",
  },
  {
    part: "state/apply",
    mayImport: [
      "9p",
      "supervisor",
      "state/contents",
      "state/disk",
      "state/documents",
      "state/guard",
      "state/log",
      "state/operation",
      "state/store",
      "state/tree",
      "state/volume",
    ],
    reason: "applying needs the log and the database, and no other copy",
  },
  {
    part: "state/identity",
    mayImport: ["state/disk", "state/guard", "state/record", "state/store", "state/tree"],
    reason: "a copy has its key and its name before anything is done in it",
  },
  {
    part: "state/copies",
    mayImport: [
      "state/chunks",
      "state/contents",
      "state/disk",
      "state/documents",
      "state/guard",
      "state/record",
      "state/store",
      "state/sync",
      "state/tree",
      "state/volume",
    ],
    reason: "an exchange reads and changes a copy by what is handed to it, and does not know the Worker",
  },
  {
    part: "state/verify",
    mayImport: [
      "9p",
      "state/automerge",
      "state/chunks",
      "state/contents",
      "state/disk",
      "state/documents",
      "state/guard",
      "state/log",
      "state/store",
      "state/tree",
    ],
    reason: "checking reads what is stored and changes nothing, so it needs nobody who writes",
  },
  {
    part: "state/clone",
    mayImport: [
      "state/chunks",
      "state/copies",
      "state/disk",
      "state/guard",
      "state/identity",
      "state/record",
      "state/store",
      "state/sync",
      "state/tree",
      "state/verify",
      "state/volume",
    ],
    reason: "a new copy is made before any Worker has it open",
  },
  {
    part: "state/worker",
    mayImport: ["9p", "supervisor", "state/*"],
    reason: "the Worker wires the rooms of a volume together; servers see what it hands to them",
  },
  { part: "state/simulated", mayImport: ["**"], reason: "", pastDoors: true },
  {
    part: "sdk/*",
    mayImport: ["9p", "sdk", "sdk/control", "sdk/files", "supervisor/pages"],
    reason: "a server's process knows the node only by its descriptors",
  },
  {
    part: "sdk",
    mayImport: ["9p", "servers/ctl", "sdk/files"],
    reason: "every server's process loads the module lux9, so it stays small and imports no package",
  },
  { part: "servers/dev", mayImport: ["sdk"], reason: "drivers are written on the public interface and libc" },
  { part: "servers/kv", mayImport: ["sdk"], reason: "it is written on the public interface alone" },
  { part: "servers/queue", mayImport: ["sdk"], reason: "it is written on the public interface alone" },
  { part: "servers/net", mayImport: ["sdk"], reason: "it is written on the public interface alone" },
  {
    part: "servers/volume",
    mayImport: ["9p", "state/operation", "state/store"],
    reason: "the file server reads the index and logs operations; the store itself is handed to it",
  },
  {
    part: "servers/*",
    mayImport: ["9p"],
    reason: "a file server knows the protocol's interface and itself, never another server or the namespace",
  },
  {
    part: "sandbox/cpu",
    mayImport: ["9p", "sdk", "faces/fuse", "sandbox", "servers/remote", "supervisor/confine"],
    reason: "it puts a caller's tree into a sandbox, and knows the node only by a socket",
  },
  {
    part: "sandbox",
    mayImport: ["9p", "faces/fuse", "supervisor/confine"],
    reason: "a sandbox shows the trees that are handed to it, and knows no node",
  },
  {
    part: "folders",
    mayImport: ["9p", "supervisor", "servers/host", "state/entries"],
    reason: "it syncs with a tree that is handed to it; node/folders knows the volumes",
  },
  {
    part: "namespace",
    mayImport: ["9p", "policies"],
    reason: "the namespace mounts whatever is a file server, so it names none; node/ hands them to it",
  },
  {
    part: "faces/client/*",
    mayImport: ["9p", "faces/client/control", "mesh/member", "servers/*", "state/*", "translators/manifest"],
    reason: "commands and faces share these clients of a node's files, so they know no terminal and no HTTP",
  },
  {
    part: "translators/wasmtime",
    mayImport: ["translators/wasi"],
    reason: "whoever calls native code goes through one room, which knows no limits, queues or Workers",
  },
  {
    part: "translators/engine",
    mayImport: [
      "9p",
      "supervisor",
      "supervisor/confine",
      "translators/gallery",
      "translators/script",
      "translators/wasi",
      "translators/wasmtime",
    ],
    reason:
      "the engine gives guests WASI and takes files from whatever serves them; node/ wires it to the tree",
  },
  {
    part: "translators/wasi",
    mayImport: ["9p"],
    reason: "preview 1 is pure: files, streams, clock and randomness are arguments, and no engine is named",
  },
  {
    part: "translators/pipeline",
    mayImport: ["translators/manifest"],
    reason: "a pipeline is text and what manifests say of it",
  },
  {
    part: "translators/recipe",
    mayImport: ["yaml", "translators/pipeline"],
    reason: "a recipe is text about paths and a pipeline",
  },
  {
    part: "translators/sdk",
    mayImport: ["translators/manifest", "translators/script"],
    reason: "it builds modules, and runs none",
  },
  {
    part: "translators/library",
    mayImport: ["9p", "translators/manifest"],
    reason: "the library knows which modules there are, and runs none",
  },
  {
    part: "translators/gallery",
    mayImport: ["9p", "yaml", "translators/listing", "translators/manifest"],
    reason: "golden cases read a tree's listing as a node does, and leave the running to their caller",
  },
  {
    part: "translators/compute",
    mayImport: ["9p", "translators/*"],
    reason: "computing puts modules, inputs and results together; the tree is handed to it",
  },
  {
    part: "translators/*",
    mayImport: ["9p", "yaml"],
    reason: "a translator takes files and gives files, wherever they are; node/ wires it to the tree",
  },
  {
    part: "faces/http",
    mayImport: ["9p", "faces/access", "faces/files"],
    reason: "the gate knows no face; node/http hands them to it",
  },
  {
    part: "faces/certificates",
    mayImport: ["signing"],
    reason: "it makes certificates; node/certificates keeps them",
  },
  {
    part: "faces/contents",
    mayImport: ["9p", "faces/files", "faces/http"],
    reason: "moving bytes needs no schemas, which cost memory",
  },
  {
    part: "faces/zip",
    mayImport: ["9p", "faces/files", "faces/http"],
    reason: "an archive is ordinary reads as the user who asks",
  },
  {
    part: "faces/share_link",
    mayImport: ["9p", "faces/files", "faces/http", "faces/zip"],
    reason: "a visitor only reads, and needs no schemas",
  },
  {
    part: "faces/page/app",
    mayImport: [],
    reason: "it runs in a browser, which gets no other folder",
  },
  {
    part: "faces/page/worker",
    mayImport: [
      "faces/page/app",
      "state/text",
      "state/tree",
      "translators/manifest",
      "translators/pipeline",
      "translators/wasi",
    ],
    reason: "it runs in a browser, which gets only code that needs no Deno",
    pastDoors: true,
  },
  {
    part: "faces/page",
    mayImport: ["faces/http", "translators/gallery", "translators/manifest"],
    reason: "the page's files are served to anybody, so their server has no way to the tree",
  },
  {
    part: "faces/ask",
    mayImport: ["9p", "faces/client/control", "faces/client/history", "faces/files"],
    reason: "planning only reads the tree, so the command and the API share it",
  },
  {
    part: "faces/restore",
    mayImport: ["9p", "faces/client/history", "faces/files"],
    reason: "a restore is ordinary reads and writes as the user who asks",
  },
  {
    part: "faces/run",
    mayImport: ["9p", "faces/client/control", "faces/http", "servers/computed", "translators/pipeline"],
    reason: "the node runs modules, with its queue and limits; a face has no engine",
  },
  {
    part: "faces/api",
    mayImport: ["9p", "faces/*", "faces/client/*", "state/entries"],
    reason: "the API is a client of the tree, and knows no node",
  },
  {
    part: "faces/webdav",
    mayImport: ["9p", "faces/access", "faces/files", "faces/http"],
    reason: "WebDAV is a client of the tree, and needs no schemas",
  },
  {
    part: "faces/mcp",
    mayImport: [
      "9p",
      "faces/client/history",
      "faces/client/search",
      "faces/files",
      "faces/http",
      "state/disk",
    ],
    reason: "an agent's session is the same in a node and in a command",
  },
  {
    part: "faces/fuse",
    mayImport: ["9p"],
    reason: "a mount shows any file server, and starts a process of its own",
  },
  {
    part: "faces/*",
    mayImport: ["9p"],
    reason: "a way in shows a tree that is handed to it",
  },
  {
    part: "releases/manifest",
    mayImport: [],
    reason: "a node reads versions and hashes without loading tuf-js",
  },
  {
    part: "releases/repository",
    mayImport: ["9p", "signing", "releases/manifest"],
    reason: "a repository signs and verifies folders, whatever they hold",
  },
  {
    part: "releases/roll",
    mayImport: ["releases/manifest"],
    reason: "the roll is a pure function of agreed files, so that a simulation runs it as a node does",
  },
  {
    part: "releases/versions",
    mayImport: ["releases/manifest", "sdk/control", "state/disk"],
    reason: "a keeper outlives many versions of the node, so it knows none",
  },
  {
    part: "releases/*",
    mayImport: ["9p", "yaml", "faces/client/control", "mesh/control", "releases/*"],
    reason: "releases stand apart from the node, and reach it only as a client",
  },
  {
    part: "vault/store",
    mayImport: ["9p", "mesh/membership"],
    reason: "a vault keeps sealed files, and must work without any code that could open them",
  },
  {
    part: "vault/head",
    mayImport: [],
    reason: "the main isolate reads what it remembers of a vault without loading a cipher",
  },
  {
    part: "vault/format",
    mayImport: ["signing", "vault/head"],
    reason: "sealing is a function of bytes and keys",
  },
  {
    part: "vault/*",
    mayImport: ["signing", "state/*", "vault/*"],
    reason: "it exchanges with a replica and a store that are handed to it; node/vaults decides when",
  },
  {
    part: "machine",
    mayImport: ["supervisor", "releases/versions"],
    reason:
      "the first process must never fail, so it loads little, and runs the node in a process of its own",
  },
  {
    part: "node/home",
    mayImport: ["9p", "state/volume"],
    reason: "the folder of a node is looked at by commands too, which need no node for it",
  },
  {
    part: "node/users",
    mayImport: ["9p"],
    reason: "every command asks who its user is, so it costs next to nothing",
  },
  {
    part: "node/audit",
    mayImport: ["9p", "namespace", "servers/log", "state/disk", "node/home"],
    reason: "the audit log is verified by a command too, which needs no node for it",
  },
  {
    part: "node/config",
    mayImport: ["9p", "yaml", "supervisor/confine", "node/home", "node/users"],
    reason: "lux9.yaml is a text; what it asks for is done by node/",
  },
  {
    part: "node/certificates",
    mayImport: ["9p", "faces/certificates", "faces/http", "node/config", "node/home"],
    reason: "a command signs with the authority too, and needs no node for it",
  },
  {
    part: "node/http",
    mayImport: ["9p", "supervisor", "faces/*", "node/certificates", "node/config", "node/home", "node/users"],
    reason: "the Worker wires the faces together, and reaches the tree only by 9P",
  },
  {
    part: "node/update",
    mayImport: ["9p", "supervisor", "releases/*", "mesh/agreed", "state/store", "node/config"],
    reason: "it carries out the steps of a roll; a service hands it the node",
  },
  {
    part: "node/advice",
    mayImport: [
      "9p",
      "supervisor",
      "faces/access",
      "faces/client/advice",
      "faces/client/control",
      "mesh/membership",
      "state/disk",
      "state/store",
      "state/volume",
      "node/certificates",
      "node/config",
      "node/home",
    ],
    reason: "the observer only measures and reads; a service hands it the node",
  },
  {
    part: "node/search",
    mayImport: [
      "9p",
      "faces/client/search",
      "faces/files",
      "namespace",
      "node/users",
      "servers/ctl",
      "state/disk",
      "supervisor",
    ],
    reason: "the index reads the tree as a client, and asks the namespace who may see a hit",
  },
  {
    part: "node/links",
    mayImport: ["9p", "folders", "namespace", "state/text", "node/config", "node/users"],
    reason: "links are a client of the tree and of the engine of folders; a service hands them both",
  },
  {
    part: "node/local_folders",
    mayImport: ["9p", "servers/host", "servers/volume", "state/tree", "state/volume"],
    reason: "local folders join a volume and a folder of the machine, and know no mesh",
  },
  {
    part: "node",
    mayImport: [
      "9p",
      "supervisor",
      "supervisor/*",
      "yaml",
      "policies",
      "policies/text",
      "namespace",
      "folders",
      "sandbox/cpu",
      "sdk/*",
      "servers/*",
      "translators/*",
      "state/*",
      "mesh/*",
      "faces/*",
      "machine",
      "node/*",
      "releases/*",
      "signing",
      "vault/head",
      "vault/job",
      "vault/store",
    ],
    reason: "node/ wires the parts together through their doors, and knows no command",
  },
  {
    part: "cli",
    mayImport: [
      "9p",
      "yaml",
      "machine",
      "mesh/agreed",
      "mesh/home",
      "mesh/member",
      "servers/*",
      "translators/*",
      "state/*",
      "faces/*",
      "faces/client/*",
      "node",
      "node/*",
      "releases/*",
      "sandbox",
      "sandbox/cpu",
      "sdk/*",
      "signing",
      "supervisor/confine",
      "vault/format",
    ],
    reason: "a command speaks to a node or starts one; node/ wires the parts together",
  },
  {
    part: "examples",
    mayImport: ["9p", "sdk", "servers/*", "namespace"],
    reason: "an example uses what the public API offers",
  },
  { part: "tests", mayImport: ["**"], reason: "", pastDoors: true },
  { part: "bench", mayImport: ["**"], reason: "", pastDoors: true },
  { part: "tools", mayImport: ["**"], reason: "", pastDoors: true },
];
