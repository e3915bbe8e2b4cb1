/** A home on fscrypt or gocryptfs: `lux9 home` (docs/how-to/encryption.md, docs/design/storage.md#encrypted-homes). */
export { encryptHome, finishErasing } from "./encrypt_home.ts";
export { EncryptedHome } from "./encrypted_home.ts";
export { METHOD_NAMES, type MethodName } from "./method.ts";
export { recoveryKeyText } from "./recovery_key.ts";
export { type KeyOptions, newSecret } from "./secret_source.ts";
export { unlockForStart, unlockHome } from "./unlock_home.ts";
