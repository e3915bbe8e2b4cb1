import type { Scripts } from "./script.ts";

/** The benchmarks. docs/design/benchmarks.md has their method and figures. */
export const BENCHMARKS: Scripts = {
  "mount": {
    description: "lux9 mount next to sshfs and bindfs; --files N, --mib N, --rounds N",
    command: "deno run -A tests/bench/mount/main.ts",
  },
  "far": {
    description: "a mount of another node's folder at 50 ms, next to sshfs; needs root; --rounds N",
    command: "deno run -A tests/bench/mount/far.ts",
  },
  "site": {
    description: "the blog of docs/examples next to Eleventy, which npm installs; --posts N, --rounds N",
    command: "deno run -A tests/bench/translators/site.ts",
  },
  "make": {
    description: "lux9 compute after one change, next to make; --photos N, --rounds N",
    command: "deno run -A tests/bench/translators/make.ts",
  },
  "archives": {
    description:
      "zip and tar.gz through the mount, next to ratarmount, which pip installs; --files N, --rounds N",
    command: "deno run -A tests/bench/translators/archives.ts",
  },
  "sync": {
    description: "synced folders next to Syncthing; needs root; --files N, --mib N, --rounds N",
    command: "deno run -A tests/bench/mesh/sync.ts",
  },
  "backup": {
    description: "backs up and restores the folder DIR, next to restic; --rounds N",
    command: "deno run -A tests/bench/vaults/disk.ts",
  },
  "bucket": {
    description: "backs up to a bucket and restores, next to restic; --scale PART, --rounds N",
    command: "deno run -A tests/bench/vaults/bucket.ts",
  },
  "start": {
    description: "a node's start and idle memory, and short commands next to rclone; --rounds N",
    command: "deno run -A tests/bench/start.ts",
  },
  "9p": {
    description: "9P next to diod; --seconds N, --rounds N",
    command: "deno run -A tests/bench/main.ts",
  },
  "agreed": {
    description: "locks and writes to /agreed, next to etcd; needs root; --seconds N, --rounds N",
    command: "deno run -A tests/bench/agreed/main.ts",
  },
  "http": {
    description: "HTTP next to nginx and rclone; --mib N, --rounds N",
    command: "deno run -A tests/bench/http.ts",
  },
  "search": {
    description: "lux9 search next to ripgrep; --files N",
    command: "deno run -A tests/bench/search.ts",
  },
  "mesh": {
    description: "meshes of 5, 20 and 50 real nodes, against limits; needs root; --nodes N,N, --bulk MIB",
    command: "deno run -A tests/bench/mesh/sizes.ts",
  },
  "ask": {
    description:
      "how often lux9 ask plans the right command; FILE\u2026 for other requests, --home DIR for embeddings, --misses",
    command: "deno run -A tests/bench/ask/main.ts",
  },
  "against": {
    description:
      "the headline rows, interleaved with COMMIT, in about nine minutes; needs root; --rounds N, --only TEXT",
    command: "deno run -A tests/bench/against/main.ts",
  },
  "page": {
    description: "the first view of the web page in Chromium; needs npm install --prefix tests/page/browser",
    command: "deno run -A tests/bench/page/main.ts",
  },
  "latency": {
    description: "small requests beside heavy work, each against a limit; --only TEXT",
    command: "deno run -A tests/bench/latency/main.ts",
  },
};
