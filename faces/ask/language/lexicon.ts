/**
 * The ways to say each concept. A cue may name a concept or a plain word. `..` stands for up to five other words, and a longer
 * phrase takes its words from a shorter one: "get rid of" has no "get".
 */
export const LEXICON: Readonly<Record<string, string>> = {
  // Actions
  show:
    `show, list, display, view, see, look, print, tell, give me, ls, enumerate, overview, inspect, browse, let me know,
    pull up, peek, report on, know, curious, wonder`,
  read:
    `read, cat, print, contents, content, say, says, written, text, open, dump, output, print out, spit out, type out`,
  make:
    `make, create, new, add, set .. up, setup, generate, start, take, another, fresh, build, issue, mint, establish, need a,
    want a, spin up, initialize, initialise, init, scaffold, provision, allocate`,
  remove:
    `remove, delete, rm, del, erase, drop, get rid of, trash, bin, throw .. away, throw .. out, discard, destroy, nuke, wipe,
    ditch, scrap, toss, unlink, zap, chuck, dispose, can go, eliminate, axe, blow away, take .. off, take .. out, junk`,
  restore:
    `restore, bring .. back, get .. back, put .. back, recover, revert, roll .. back, rollback, undelete, rewind, go back,
    want .. back, need .. back, have .. back, give .. back, back to, as it was, way it was, how it was, resurrect, retrieve,
    reset, reinstate, return .. to, rescue, revive, salvage, time travel, turn back, change .. back, set .. back, switch back`,
  lost:
    `deleted, removed, lost, erased, overwrote, overwritten, by mistake, by accident, accidentally, oops, gone, vanished,
    disappeared, messed up, screwed up, ruined, clobbered, wiped, trashed, not mean to, mangled, botched, wrecked, nuked, broke`,
  undo: `undo, take .. back, reverse, ctrl-z, ctrl+z, never mind, changed my mind`,
  copy: `copy, cp, duplicate, clone, dupe, replicate, second copy`,
  move:
    `move, mv, rename, relocate, shift, change the name, should be called, should be named, new name, file .. under, belongs in`,
  upload: `upload, put, push, import, store, send, stick, ingest, copy .. in, load`,
  download:
    `download, get, fetch, pull, grab, export, save, copy .. out, extract, pull down, local copy, save .. locally`,
  search:
    `search, find, look for, grep, locate, where is, where are, where did, mention, mentioned, containing, contain, look up,
    hunt, talk about, occurrence, the word, the phrase, anything about, lookup, seek, refer to, dig up, which file`,
  compare:
    `compare, diff, difference, different, differ, changed, changes since, what is new, delta, versus, vs, what happened,
    modified since, comparison, added since, new since`,
  follow:
    `follow, tail, watch, stream, last lines, last .. lines, end of, keep an eye, as they happen, as it grows, as they come, bottom of`,
  stop:
    `stop, halt, end, quit, cease, no longer, any more, turn .. off, switch .. off, disable, cancel, terminate, kill, abort`,
  shutdown:
    `shut .. down, shutdown, power .. off, power .. down, take .. down, bring .. down, poweroff, spin down, exit`,
  start:
    `start, launch, boot, bring .. up, fire .. up, turn .. on, switch .. on, spin .. up, get .. running, get .. going, enable, wake,
    power .. on, start .. up, run`,
  restart: `restart, reboot, bounce, reload, relaunch, off and on, power cycle, respawn, recycle, kick the`,
  pause:
    `pause, suspend, hold, go offline, take .. offline, for now, for a while, temporarily, metered, on hold, for a bit, freeze sync,
    for the moment, airplane, hotspot, roaming, tethering, a break`,
  resume:
    `resume, unpause, continue, carry on, back online, go online, reconnect, back on, go on, pick up, unfreeze, start .. again,
    sync .. again, un-pause`,
  check:
    `check, verify, test, validate, scan, examine, make sure, scrub, fsck, audit, confirm, rehearse, prove`,
  share: `share, offer, publish, make .. available, expose, distribute`,
  unshare:
    `unshare, un-share, stop share, no longer share, no longer .. shared, make .. private, withdraw, not be shared`,
  subscribe:
    `subscribe, keep a copy, keep .. copy, mirror, replica, replicate, copy .. here, copy of .. here, have .. here, receive,
    available offline, here too, here as well, sign up`,
  unsubscribe:
    `unsubscribe, unsub, stop keep, stop keep a copy, stop mirror, stop receive, stop follow, stop replicate, stop subscribe`,
  sync:
    `sync, synchronize, synchronise, synced, synchronized, synchronization, in step, resync, replication, exchange, reconcile`,
  allow:
    `allow, let, permit, grant, give .. access, authorize, authorise, may, be able to, give .. permission, open .. to, whitelist`,
  deny:
    `deny, disallow, forbid, block, take .. away, prevent, bar, cut off, keep .. out, lock .. out, withdraw`,
  revoke:
    `revoke, kick, kick .. out, ban, evict, expel, stolen, compromised, leaked, invalidate, decommission, retire, distrust,
    boot .. out, boot .. from, throw .. out of, sold, stole, hacked, log .. out, sign .. out, unpair`,
  invite: `invite, invitation, onboard, enroll, enrol, pair, join code, join link, qr`,
  leave: `leave, exit, quit, drop out, get out of, withdraw from, depart, opt out`,
  mount:
    `mount, fuse, file manager, normal folder, regular folder, ordinary folder, as a drive, as a folder, like a folder, as a filesystem,
    attach, file explorer, finder, nautilus`,
  unmount: `unmount, umount, dismount, eject, detach, un-mount, unbind`,
  purge:
    `purge, permanently, forever, for good, trace, shred, expunge, irreversibly, irrecoverably, unrecoverable, completely, scrub,
    beyond recovery, obliterate, securely, ever existed, never existed`,
  free:
    `free .. up, free space, free some, reclaim, garbage, gc, compact, vacuum, make room, prune, make space, shrink, collect, clean .. up, cleanup`,
  resolve:
    `resolve, fix, settle, sort out, keep mine, keep my, keep the, keep their, merge, deal with, accept, pick, choose, get rid of the conflict`,
  limit:
    `limit, quota, cap, restrict, throttle, at most, no more than, maximum, max, rate limit, allowance, priority, slow .. down, ceiling`,
  install: `install, add, get, set .. up`,
  update:
    `update, upgrade, roll out, rollout, latest version, newest version, new version, newer version, new release, patch`,
  encrypt:
    `encrypt, encryption, encrypted, at rest, passphrase, gocryptfs, fscrypt, password protect, password-protect`,
  apply: `apply, activate, take effect, reload, load, put .. into effect, enact, deploy, pick up`,
  preview:
    `preview, dry run, dry-run, would change, would happen, would do, would .. change, will change, plan, before apply, simulate, pending`,
  run: `run, execute, exec, compile, build, launch, offload`,
  forward: `forward, tunnel, proxy, socks, port-forward, port forward`,
  convert:
    `convert, turn .. into, transform, translate, render, as json, to json, into json, as csv, to csv, as html, to html, as text, to text,
    pipe .. through, run .. through`,
  watch:
    `dashboard, top, htop, live, monitor, real time, real-time, realtime, tui, at a glance, full screen, terminal interface`,
  unwanted: `not need, not want, no longer need, no longer want, done with, no use for, obsolete, unneeded`,

  // Things
  file: `file, document, spreadsheet, doc, picture, image, entry, item`,
  folder: `folder, directory, dir, subfolder, subdirectory`,
  volume: `volume, vol, dataset, storage area`,
  snapshot:
    `snapshot, snap, checkpoint, restore point, save point, savepoint, recovery point, point in time, point-in-time, snapshotted`,
  backup:
    `backup, back .. up, freeze, current state, the state, preserve, safety copy, safety net, bookmark, capture`,
  history:
    `history, versions, old version, older version, earlier version, previous version, past version, prior version, revision,
    timeline, changelog, change log, over time, edits, who changed, who edited, who modified, who touched, who wrote, last edited,
    who last, been changed, been edited, was .. edited, was .. changed, blame`,
  node:
    `node, machine, computer, device, peer, laptop, desktop, pc, host, member, box, phone, nas, workstation, pi, tablet, vps`,
  mesh: `mesh, cluster, network, fleet, swarm, group, tailnet`,
  others:
    `others, other node, other machine, other computer, other device, everyone, everybody, team, peers, all node, all machine`,
  self:
    `this node, this machine, this computer, this laptop, this device, this box, this host, myself, here, locally, my disk, local disk,
    my computer, my machine, hard drive, current directory, current folder, working directory, home directory, home folder, downloads, my desktop`,
  daemon:
    `lux9, lux, daemon, the node, my node, this node, a node, the service, the system, the server, the program`,
  server: `server, service, file server`,
  process: `process, worker, ps, service, pid, thread, crashed, died, restarts`,
  log: `log, logs, output, stdout, stderr, logging, printed, messages`,
  event: `event, activity, happening, going on`,
  config: `config, configuration, setting, lux9.yaml, yaml, conf, generation, configured, reconfiguration`,
  conflict:
    `conflict, clash, collision, conflicting, conflicted, both edited, edited .. same time, diverged, disagree, collided, clashed`,
  token: `token, api key, access key, credential, bearer, api access, secret key, password, session, key for`,
  browser:
    `browser, web, page, gui, ui, webui, website, web interface, web page, webpage, graphical, firefox, chrome, frontend`,
  translator: `translator, module, converter, wasm, filter, plugin`,
  registry: `registry, package, marketplace, app store, catalog, catalogue`,
  policy: `policy, rule, access rule, acl`,
  access: `access, permission, allowed, permitted, rights, granted, exposed, exported, privileges`,
  space:
    `space, disk usage, usage, du, storage, room, disk, take up, eat, hog, use up, occupy, consume, biggest, largest, full, heavy,
    gigabytes, megabytes, gb, footprint`,
  size: `size, how big, how large, bytes, weigh`,
  details: `details, info, information, attributes, metadata, stat, properties, stats, statistics, describe`,
  owner:
    `owner, owns, mode, permissions, timestamp, mtime, last modified, modification, modified, created, owned`,
  status:
    `status, state, running, alive, how is, how are, doing, uptime, is .. up, are .. up, ok, okay, fine, all right, alright, working, summary, healthy, health`,
  online: `online, connected, reachable, offline, there, around, available, connection, away`,
  caughtup:
    `up to date, up-to-date, in sync, caught up, behind, out of sync, synced, finished sync, done sync, lagging, progress, out of date,
    reached, arrived, sync status, synchronized, replicated`,
  latency:
    `ping, latency, round trip, round-trip, rtt, how fast, respond, answer, reach, lag, how slow, response time, responsive`,
  nat:
    `nat, firewall, upnp, netcheck, reach me, reach this, reach us, from outside, from the internet, connectivity, router, relay, inbound,
    incoming, am i reachable, connect to me, port open, public address`,
  error:
    `error, fail, failed, failure, denied, refused, can not, not work, will not, rejected, unable, went wrong, eacces, eperm, blocked, could not`,
  trouble:
    `wrong, problem, issue, broken, trouble, weird, strange, misbehave, acting up, not work, off, flaky`,
  diagnose:
    `diagnose, diagnostic, doctor, troubleshoot, health check, healthcheck, checkup, check-up, self test, self-test, sanity, prerequisites,
    requirements, dependencies, installation, set up correctly, set up properly, set up right, installed correctly, environment, debug, diagnosis`,
  advice:
    `advice, advise, recommend, recommendation, suggest, suggestion, tip, worry, should i, attention, improve, warning, risk, should know,
    i should, at risk, finding, concern, hint, best practice, aware, worried, safe`,
  damage:
    `damage, damaged, corrupt, corrupted, corruption, integrity, intact, bit rot, bitrot, checksum, consistent, consistency, fsck, rotten`,
  retention:
    `retention, retain, how long, keep .. history, keep .. versions, history for, kept, expire, how far back`,
  origin:
    `computed, come from, derived, generated, produced, recipe, pipeline, origin, lineage, provenance, depend, built from, made from,
    calculated, inputs, dependency, how .. made, how .. built, feed`,
  archive: `tar, tarball, archive, tgz, zip`,
  vault:
    `vault, untrusted, encrypted copy, encrypted backup, usb, external drive, external disk, offsite, off-site, paper key, rented`,
  dotfile: `dotfile, dot file, bashrc, vimrc, zshrc, gitconfig, nvim, shell config`,
  sensor: `sensor, serial, modbus, meter, gps, driver, hardware, tty, arduino, thermometer, dev`,
  sandbox: `sandbox, sandboxed, isolated, isolation, container, jail, confined, private view`,
  agent: `agent, ai, mcp, claude, assistant, llm, bot, copilot`,
  lock:
    `lock, mutex, exclusive, exclusively, borrow, one at a time, reserve, nobody else, no one else, borrowed, locked`,
  namespace: `namespace, mounts, mount table, mounted, mount point, binds, ns, layout`,
  release: `release, version, build`,
  readonly: `read-only, readonly, read only, only read, ro, view only, not write, not change, not edit`,
  write: `write, edit, change, modify, read-write, rw, writable`,
  previous: `previous, earlier, old, older, before, prior, last, former, original, yesterday`,
  firsttime:
    `first time, get started, getting started, wizard, new here, new to, walk me through, guide me, from scratch, initial setup, first run,
    onboarding, just installed, at login, at boot, systemd, autostart, automatically`,
  mine: `conflict file, conflict copy, conflicting copy, conflicting version, losing version, other version`,
  demand: `on demand, on-demand, lazily, when needed`,
  cpu: `cpu, processor, run programs, run jobs, run commands, compute`,
  help: `help, what can you, what can i, commands, manual, documentation, how does .. work, how to use`,
};
