import { type Config, KEYS } from "../../../node/config/mod.ts";
import { loadUsers } from "../../../node/users/mod.ts";
import { listChanges } from "../../../node/service/changes.ts";
import { declareService } from "../../../node/service/declaration.ts";

/** `users` and `groups` in lux9.yaml. Applying them also reads the machine's tables again. */
export const users = declareService({
  name: "users",
  keys: { users: KEYS.users, groups: KEYS.groups },
  start({ config, users, policies, namespace }) {
    let running = config;
    const changes = (next: Config) => [
      ...listChanges("users", userTexts(running), userTexts(next)),
      ...listChanges("groups", groupTexts(running), groupTexts(next)),
    ];
    return {
      /** The configuration whose users are in force. */
      running: () => running,
      verify(next) {
        const found = changes(next);
        if (found.length === 0 || users.canBecome(loadUsers(next))) return found;
        const why = ", since the node's owner gets another name or first group";
        return found.map((change) => ({ ...change, text: change.text + why, needsRestart: true }));
      },
      apply(next) {
        const loaded = changes(next).length > 0 && loadUsers(next);
        if (!loaded || !users.canBecome(loaded)) return;
        users.become(loaded);
        running = next;
        // Verdicts are cached by user, and clients cache the numbers of owners.
        policies.renew();
        namespace.events.invalidate({});
      },
    };
  },
});

function userTexts({ users }: Config): string[] {
  return Object.entries(users).map(([name, { uid, groups }]) =>
    `the user ${name}, uid ${uid}${groups.length > 0 ? `, in ${groups.join(", ")}` : ""}`
  );
}

function groupTexts({ groups }: Config): string[] {
  return Object.entries(groups).map(([name, gid]) => `the group ${name}, gid ${gid}`);
}
