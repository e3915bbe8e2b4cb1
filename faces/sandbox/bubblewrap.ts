/** Finds bubblewrap, and explains a machine on which it cannot work. */
import { Errno, errnoOf, NineError, reasonOf, statIfThere } from "../../os/mod.ts";

/** A setting below /proc/sys, the value that forbids user namespaces, and one that allows them. */
const SETTINGS = [
  ["kernel.apparmor_restrict_unprivileged_userns", "1", "0"],
  ["kernel.unprivileged_userns_clone", "0", "1"],
  ["user.max_user_namespaces", "0", "15000"],
] as const;

export function findBubblewrap(): string {
  const folders = [...Deno.env.get("PATH")?.split(":") ?? [], "/usr/bin"].filter((one) =>
    one.startsWith("/")
  );
  const found = folders.map((folder) => `${folder}/bwrap`).find((path) => statIfThere(path)?.isFile);
  if (found !== undefined) return found;
  throw new NineError(
    "ENOENT",
    "Running a program needs bubblewrap: install it, as by apt-get install bubblewrap",
  );
}

/** Adds advice to the failure of a step outside the sandbox, if it looks like a ban on user namespaces. */
export function withAdvice(thrown: unknown, read: (path: string) => string = readSetting): unknown {
  const errno = errnoOf(thrown);
  if (![Errno.EPERM, Errno.EACCES, Errno.ENOSPC, Errno.EINVAL].some((one) => one === errno)) return thrown;
  const setting = SETTINGS.find(([name, forbids]) => read(`/proc/sys/${name.replace(".", "/")}`) === forbids);
  const advice = setting
    ? `This machine forbids user namespaces. Allow them, also after a reboot, with: sudo sysctl ${
      setting[0]
    }=${setting[2]} | ` +
      "sudo tee -a /etc/sysctl.d/99-user-namespaces.conf"
    : "A sandbox needs user namespaces and mounts in them. Docker allows both with --device /dev/fuse --security-opt " +
      "seccomp=unconfined --security-opt apparmor=unconfined --security-opt systempaths=unconfined; a systemd unit must " +
      "not have RestrictNamespaces=";
  return new NineError(errno, `${reasonOf(thrown)}. ${advice}`);
}

function readSetting(path: string): string {
  return statIfThere(path) ? Deno.readTextFileSync(path).trim() : "";
}
