export { FollowedChanges } from "../../mesh/peers/mod.ts";
