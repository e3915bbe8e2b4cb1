/** fdinfo names the inode and the device of each watch, in hexadecimal: proc_pid_fdinfo(5). */
const FIND = `find /proc/[0-9]*/fd -lname anon_inode:inotify -printf '%hinfo/%f\\n' |
  xargs -r grep -ho " ino:[0-9a-f]* sdev:$1 "`;

/**
 * The inode numbers on the device `major:minor` for which a program that this user can see has an inotify watch. The kernel
 * does not tell FUSE.
 */
export async function visibleWatches(device: string): Promise<Set<number>> {
  const [major, minor] = device.split(":").map(Number);
  const sdev = (major * 2 ** 20 + minor).toString(16);
  const { stdout } = await new Deno.Command("/bin/sh", {
    args: ["-c", FIND, "sh", sdev],
    stdin: "null",
    stderr: "null",
  }).output();
  const watches = new TextDecoder().decode(stdout).matchAll(/ino:(\w+)/g);
  return new Set(watches.map(([, number]) => parseInt(number, 16)));
}
