import { accessSync, constants } from "node:fs";
import { within } from "../../../lib/async/pause.ts";
import { pollUntil } from "../../../lib/async/poll.ts";
import { withAppArmorAdvice } from "../../../lib/apparmor_advice.ts";
import { userFolder } from "../../../node/users/mod.ts";
import { mountedAt, realFolder } from "../../../servers/host/mounts/mount_table.ts";
import { Exit } from "../../base/exit.ts";
import { absolute, temporaryFolder } from "../../base/machine_paths.ts";
import { SOURCE_PREFIX } from "./mount_entry.ts";
import { find9pfuse } from "./program.ts";

/** How long a mount may take to appear, ms. */
const MOUNT_MS_MAX = 10_000;
/** 9pfuse ends at once after an unmount, unless a program still has a file open. */
const END_MS_MAX = 2000;
const SAID_CHARS_MAX = 2000;
/**
 * 9pfuse makes a new inode for each lookup, so one file can have several, and a write updates only one of them.
 * With cached attributes, `git commit -a` would miss an edit that the shell made a moment ago.
 */
const UNCACHED_ATTRIBUTES = ["-A", "0"];

/**
 * 9pfuse takes no mount options, but runs `fusermount -- FOLDER` from PATH, where it finds this script. When it loses its
 * server, it runs `fusermount -u`. The script ignores that, since a dead mount refuses all writes, even those of root.
 */
const FUSERMOUNT = `#!/bin/sh
[ "$1" != -u ] || exit 0
[ -z "$LUX9_REPLACES_MOUNT" ] || "$LUX9_FUSERMOUNT" -u -z "$@" || exit
exec "$LUX9_FUSERMOUNT" -o "$LUX9_MOUNT_OPTIONS" "$@"
`;

export interface Launch {
  readonly address: string;
  readonly aname?: string | undefined;
  /** A `realFolder`. */
  readonly folder: string;
  /** The kernel splits longer reads. */
  readonly readBytesMax?: number;
  /** Whether the folder has a dead mount, which is removed only once 9pfuse has reached the server. */
  readonly replaces?: boolean;
}

/** A 9pfuse that has mounted its folder. */
export interface Launched {
  /** Whether the folder still has this mount, alive or dead. */
  isMounted(): boolean;
  readonly ended: Promise<void>;
}

/** Starts 9pfuse with mount options. Dispose of it after unmounting, to remove its script. */
export class Launcher implements AsyncDisposable {
  readonly #programs = find9pfuse();
  /** A private folder, which holds the script. */
  readonly folder = makeScriptFolder();
  readonly #lock = Deno.openSync(this.folder);
  /** Each 9pfuse that still runs, with the promise of its end. */
  readonly #running = new Map<Deno.ChildProcess, Promise<void>>();

  constructor() {
    // systemd-tmpfiles does not clean a locked folder.
    this.#lock.tryLockSync();
  }

  /** Resolves when the folder is mounted, and throws 9pfuse's complaint otherwise. */
  async start({ address, aname, folder, readBytesMax, replaces }: Launch): Promise<Launched> {
    const source = SOURCE_PREFIX + crypto.randomUUID().slice(0, 8);
    const child = new Deno.Command(this.#programs.program, {
      args: [...UNCACHED_ATTRIBUTES, ...aname === undefined ? [] : ["-a", aname], address, folder],
      env: {
        PATH: `${this.folder}:${Deno.env.get("PATH") || "/usr/bin:/bin"}`,
        LUX9_FUSERMOUNT: this.#programs.fusermount,
        LUX9_MOUNT_OPTIONS: `fsname=${source}${readBytesMax ? `,max_read=${readBytesMax}` : ""}`,
        LUX9_REPLACES_MOUNT: replaces ? "yes" : "",
      },
      stdin: "null",
      stdout: "null",
      stderr: "piped",
    }).spawn();
    let said = "";
    // 9pfuse goes on in a process of its own, which keeps the pipe open until it ends.
    const ended = (async () => {
      for await (const text of child.stderr.pipeThrough(new TextDecoderStream())) {
        said = (said + text).slice(-SAID_CHARS_MAX);
      }
      await child.status;
      this.#running.delete(child);
    })();
    this.#running.set(child, ended);
    const hasEnded = () => !this.#running.has(child);
    const isMounted = () => mountedAt(folder)?.source === source;
    await pollUntil({ timeoutMs: MOUNT_MS_MAX, intervalMs: 10 }, () => hasEnded() || isMounted());
    if (isMounted()) return { isMounted, ended };
    // It would otherwise mount the folder whenever its server answers.
    await Promise.try(() => child.kill()).catch(() => {});
    const reason = withAppArmorAdvice(said.trim()) || `nothing happened within ${MOUNT_MS_MAX / 1000} s`;
    throw new Exit("failed", `9pfuse could not mount ${folder}: ${reason}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await within(END_MS_MAX, Promise.all(this.#running.values()));
    this.#lock.close();
    // While a 9pfuse has the folder on its PATH, no other user may get the chance to make one of that name.
    if (this.#running.size === 0) removeQuietly(this.folder);
  }
}

/** A file system may be mounted with noexec. 9pfuse would then pass over the script, and mount without the options. */
function makeScriptFolder(): string {
  const places = [temporaryFolder(), absolute("XDG_RUNTIME_DIR"), userFolder()]
    .filter((place) => place !== undefined).filter((place) => !place.includes(":"));
  for (const dir of places) {
    let folder: string | undefined;
    try {
      folder = realFolder(Deno.makeTempDirSync({ dir, prefix: ".lux9-9pfuse-" }));
      Deno.writeTextFileSync(`${folder}/fusermount`, FUSERMOUNT, { mode: 0o700 });
      accessSync(`${folder}/fusermount`, constants.X_OK);
      return folder;
    } catch {
      if (folder !== undefined) removeQuietly(folder);
    }
  }
  throw new Exit(
    "failed",
    `9pfuse needs a helper script, which cannot be written and run in ${
      places.join(" or ")
    }: set TMPDIR to another folder`,
  );
}

function removeQuietly(folder: string): void {
  try {
    Deno.removeSync(folder, { recursive: true });
  } catch { /* The session that owned the temporary folder has ended. */ }
}
