const SETUID = 0o4000;
const SETGID = 0o2000;
const GROUP_EXECUTES = 0o010;

/** A file's mode after a chown, or an unprivileged write. Setgid without group execution means mandatory locking, and stays. */
export function withoutSetid(mode: number): number {
  return mode & ~SETUID & ~(mode & GROUP_EXECUTES ? SETGID : 0);
}
