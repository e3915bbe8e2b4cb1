/** `lux9 vault mount`. */
import { directSession, Engine, Principals } from "../../9p/mod.ts";
import { Owners, Poller } from "../../faces/fuse/mod.ts";
import { machinePrincipals } from "../../node/users/mod.ts";
import { isWithin, LAUNCHER } from "../../os/mod.ts";
import { isFileName, PointsWorker, pointTree, sealedFiles } from "../../services/vaults/browse/mod.ts";
import { latestPoint } from "../../services/vaults/points/point_names.ts";
import { Exit } from "../base/exit.ts";
import { homeOf } from "../base/home.ts";
import { startDaemon } from "../mount/background.ts";
import { clearDeadMount } from "../mount/dead_mount.ts";
import { fuseMissing } from "../mount/fuse_missing.ts";
import { realFolder } from "../../servers/host/mounts/mount_table.ts";
import { checkFolder } from "../mount/prepare_mount.ts";
import { startMount } from "../mount/running.ts";
import { print, shellWord, visible, warn } from "../base/output.ts";
import { progress } from "../base/terminal/mod.ts";
import { readPaperKey } from "./client.ts";
import {
  lastingConnector,
  makeScratch,
  type Opening,
  openVolumes,
  type PointsOptions,
} from "./open_points.ts";
import { incompleteFiles, tornFiles } from "../../services/vaults/points/mod.ts";
import { mountedText, tornEarlierText } from "./incomplete_text.ts";
import { marksOf, pointRow } from "./point_text.ts";

const FILES_NAMED_MAX = 20;

export interface VaultMountOptions extends PointsOptions {
  home?: string;
  foreground?: boolean;
}

export async function mountPoints(vault: string, dir: string, options: VaultMountOptions): Promise<void> {
  const missing = fuseMissing();
  if (missing !== undefined) throw new Exit("failed", `${missing}. lux9 vault restore --to needs no mount`);
  const folder = realFolder(dir);
  await clearDeadMount(folder);
  // The daemon leaves the working directory, and reads the home's settings after that.
  const home = homeOf(options.home);
  options.home &&= home;
  const { signal } = new AbortController();
  const { connect, path } = await lastingConnector(vault, options, signal);
  if (path !== undefined && isWithin(realFolder(path), folder)) {
    throw new Exit("failed", `A mount on ${folder} would hide the vault: choose another folder`);
  }
  checkFolder(folder, options);
  const paperKey = await readPaperKey(options.key ?? "-");
  // A bucket's readers take no lock, and only this mode notices a vault that was uploaded over an older one.
  const mode = vault.startsWith("s3://") ? "read" : "peek";
  const opening: Opening = { connect, mode, name: vault, volume: undefined, paperKey, home, signal };
  const volumes = await findVolumes(opening);
  const announce = () => {
    progress.end();
    print(visible(`${vault} is mounted on ${folder}. To unmount it: lux9 umount ${shellWord(folder)}`));
  };
  if (options.foreground) return await serve(opening, volumes, folder, announce);
  // Other users can see a command line, so the key goes through a pipe.
  await startDaemon(daemonCommand(vault, folder, options), folder, paperKey);
  announce();
}

/** The folders of the vault that the key opens, by their names in the mount. Warns of the faults that a mount cannot show. */
async function findVolumes(opening: Opening): Promise<Map<string, string>> {
  await using stack = new AsyncDisposableStack();
  const volumes = await openVolumes(opening, stack);
  const named = new Map<string, string>();
  for (const { folder, points } of volumes) {
    const { name, archive } = points.head;
    const isAmbiguous = volumes.some((other) => other.folder !== folder && other.points.head.name === name);
    named.set(isAmbiguous || !isFileName(name) ? folder : name, folder);
    const recent = archive?.recentPoints.toSorted((a, b) => a.number - b.number);
    const latest = recent && (latestPoint(recent) ?? latestPoint(await points.list()));
    const marks = latest && marksOf(pointRow(latest));
    if (marks) warn(visible(`${name}/latest: ${marks}. See lux9 vault history`));
    if (latest?.gaps?.some(({ kind }) => kind === "contents" || kind === "unfinished")) {
      const files = await incompleteFiles(
        points,
        await points.list(),
        latest,
        await points.entries(latest, [""]),
      );
      for (const file of files.slice(0, FILES_NAMED_MAX)) warn(visible(mountedText(name, file)));
    }
    const earlier = archive ? (await points.list()).filter(({ id }) => id !== latest?.id) : [];
    for (const [path, count] of (await tornFiles(points, earlier)).entries().take(FILES_NAMED_MAX)) {
      warn(visible(tornEarlierText(name, path, count)));
    }
    for (const problem of points.problems) warn(visible(`${name}: ${problem}`));
  }
  return named;
}

function daemonCommand(vault: string, folder: string, options: VaultMountOptions): string[] {
  const words = [LAUNCHER, "vault", "mount", "--foreground"];
  for (const name of ["home", "addr", "aname", "endpoint", "region"] as const) {
    if (options[name] !== undefined) words.push(`--${name}`, options[name]);
  }
  if (options.virtualHost) words.push("--virtual-host");
  return [...words, "--", vault, folder];
}

/** Serves the mount until it is unmounted, or until SIGINT, SIGTERM or SIGHUP. */
async function serve(
  opening: Opening,
  volumes: ReadonlyMap<string, string>,
  folder: string,
  onMounted: () => void,
): Promise<void> {
  Deno.chdir("/");
  await using stack = new AsyncDisposableStack();
  const workers = new Map(
    volumes.entries().map(([name, stored]) => [name, stack.use(workerFor(opening, stored))]),
  );
  const principals = machinePrincipals();
  const own = { uid: Deno.uid()!, gid: Deno.gid()! };
  const owned = { uid: principals.user(own.uid), gid: principals.group(own.gid) };
  const engine = new Engine(pointTree(() => workers, { owned }), { principals });
  const { server } = stack.use(
    directSession(engine, { name: owned.uid, groups: new Set(), standing: "owner" }),
  );
  // The paper key opens every file. The kernel goes by the owners, so a user other than root sees all files as their own.
  const owners = new Owners(principals, own, new Principals());
  const stopped = Promise.withResolvers<void>();
  const { session, stop } = await startMount(
    { server, root: [], isNode: false, isDirect: true, owners, poller: new Poller({ isShared: true }) },
    { folder, source: `vault:${opening.name}`, allowOther: false, readOnly: true },
    () => {
      for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
        Deno.addSignalListener(signal, stopped.resolve);
      }
    },
  );
  onMounted();
  await Promise.race([session.ended, stopped.promise]);
  await stop();
}

function workerFor({ connect, mode, paperKey, home }: Opening, folder: string): PointsWorker {
  return new PointsWorker({
    // No node takes part, and the read itself fails if contents are lost.
    onDamage: () => Promise.resolve(),
    ...sealedFiles(async (use) => {
      const store = await connect();
      await store.lock(folder, use === "heads" ? mode : "peek").catch((thrown) => {
        store.close();
        throw thrown;
      });
      return store;
    }),
    access: () => Promise.resolve({ paperKey }),
    scratch: () => makeScratch(home),
  });
}
