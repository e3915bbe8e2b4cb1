import { loadUsers, type Users, type UsersConfig } from "../users.ts";

/**
 * The users of a node in a test. With the machine's own tables, the test's user ann would be the node's owner
 * whenever the account that runs the test is called ann.
 */
export function testUsers(config: UsersConfig): Users {
  const uid = Deno.uid();
  const gid = Deno.gid();
  return loadUsers(config, {
    passwd: `root:x:0:0\n${uid === 0 ? "" : `tester:x:${uid}:${gid}`}`,
    group: `root:x:0:\n${gid === 0 ? "" : `tester:x:${gid}:`}`,
  });
}
