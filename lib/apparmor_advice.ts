import { exists } from "../os/mod.ts";

const PROFILE = "/etc/apparmor.d/fusermount3";

/** Adds advice to a refusal by fusermount3 that may come from its AppArmor profile, which Ubuntu has had since 25.04. */
export function withAppArmorAdvice(refusal: string, hasProfile: boolean = exists(PROFILE)): string {
  if (!hasProfile || !refusal.includes("mount failed: Permission denied")) return refusal;
  return `${refusal}. AppArmor lets fusermount3 mount only in some places, such as below your home folder or /mnt. Choose one of ` +
    "those. Or add the lines `mount fstype={fuse,fuse.*} -> DIR/,` and `umount DIR/,` to /etc/apparmor.d/local/fusermount3, " +
    `with the mount point as DIR, and run sudo apparmor_parser -r ${PROFILE}`;
}
