/**
 * The ways to say each concept. A cue may name a concept or a plain word. `..` stands for up to five other words, and a longer
 * phrase takes its words from a shorter one: "get rid of" has no "get".
 */
export const LEXICON: Readonly<Record<string, string>> = {
  // Actions
  show: `show, list, display, view, see, look, print, tell, give me, ls, enumerate, overview, inspect, browse,
    let me know, pull up, peek, report on, know, curious, wonder, glance, remind me, find out, figure out`,
  read:
    `read, cat, print, contents, content, say, says, written, text, open, dump, output, print out, spit out,
    type out, less, cat out, recite, echo`,
  make:
    `make, create, new, add, set .. up, setup, generate, start, take, another, fresh, build, issue, mint, establish, need a,
    want a, spin up, initialize, initialise, init, scaffold, provision, allocate`,
  remove:
    `remove, delete, rm, del, erase, drop, get rid of, trash, bin, throw .. away, throw .. out, discard, destroy,
    nuke, wipe, ditch, scrap, toss, unlink, zap, chuck, dispose, can go, eliminate, axe, blow away, take .. off,
    take .. out, junk, bye, goodbye, clear .. out, do away with, kill, rid, rubbish, recycle bin, rmdir, should go,
    has to go, must go, expunge, cull, forget, empty the, empty out, clear the, clear, clean .. out, sweep away,
    dump the, axed, be deleted, be removed, want .. gone`,
  restore:
    `restore, bring .. back, get .. back, put .. back, recover, revert, roll .. back, rollback, undelete, rewind,
    go back, want .. back, need .. back, have .. back, give .. back, back to, as it was, way it was, how it was,
    resurrect, retrieve, reset, reinstate, return .. to, rescue, revive, salvage, time travel, turn back, change .. back,
    set .. back, switch back, like it did, like it was, like before, as before, the way .. were, as they were, come back,
    un-delete, untrash, unremove, restored, recovery, old .. back, step back, wind back, replace .. with .. version,
    as it stood, as of, unbreak, un-break, repair, undone, reverted, rolled back, recovered, undeleted, brought back,
    back please`,
  lost:
    `deleted, removed, lost, erased, overwrote, overwritten, by mistake, by accident, accidentally, oops, gone,
    vanished, disappeared, messed up, screwed up, ruined, clobbered, wiped, trashed, not mean to, mangled, botched,
    wrecked, nuked, broke, is garbage, is ruined, is broken, is empty, is missing, went missing, got corrupted,
    destroyed, fat-fingered, mistakenly, inadvertently, saved over, wrote over, butchered, borked, killed, shoot, whoops,
    binned, threw away, dropped, where did .. go, was better, were better, liked, preferred, regret, mess, screwed,
    truncated, blank`,
  undo: `undo, take .. back, reverse, ctrl-z, ctrl+z, never mind, changed my mind, scratch that, oops, whoops,
    cancel that, unwind, back out, my mistake, wrong one`,
  copy:
    `copy, cp, duplicate, clone, dupe, replicate, second copy, two of, twin, second one, another one, spare, copied,
    duplicated`,
  move:
    `move, mv, rename, relocate, shift, change the name, should be called, should be named, new name, file .. under,
    belongs in, ->, stash, tuck, file .. away, drag, retitle, re-name, be named, be called, migrate, instead of, goes in,
    should live, should be in, should go in, moved, renamed, relocated`,
  upload:
    `upload, put, push, import, store, send, stick, ingest, load, shove, drop .. into, throw .. into, bring .. in,
    get .. into, add .. to, deposit, transfer .. into`,
  download:
    `download, get, fetch, pull, grab, export, save, copy .. out, extract, pull down, local copy, save .. locally`,
  search:
    `search, find, look for, grep, locate, where is, where are, where did, mention, mentioned, containing, contain,
    look up, hunt, talk about, occurrence, the word, the phrase, anything about, lookup, seek, refer to, dig up,
    somewhere, anywhere, in the name, have a file, file called, file named, track down, whereabouts, full text,
    full-text, ripgrep, rg, query, keyword, match, matching, reference, discuss, involving, regarding, related to, says,
    appear in, where can i find, where do i keep`,
  compare:
    `compare, diff, difference, different, differ, changed, changes since, what is new, delta, versus, vs,
    what happened, modified since, comparison, added since, new since, touched, altered, been happening, what moved,
    been modified, been added, been deleted, been removed, got deleted, got changed, drift, recent changes, side by side,
    against`,
  follow:
    `follow, tail, watch, stream, last lines, last .. lines, end of, keep an eye, as they happen, as it grows, as they come, bottom of`,
  stop:
    `stop, halt, end, quit, cease, no longer, any more, turn .. off, switch .. off, disable, cancel, terminate, kill,
    abort, any longer, discontinue, give up, knock .. off`,
  shutdown:
    `shut .. down, shutdown, power .. off, power .. down, take .. down, bring .. down, poweroff, spin down, exit,
    call it a day, good night, goodnight, close .. down, wind down, go to sleep, done for today, turn .. off,
    switch .. off`,
  start: `start, launch, boot, bring .. up, fire .. up, turn .. on, switch .. on, spin .. up, get .. running,
    get .. going, enable, wake, power .. on, start .. up, run, wake up, kick off, get .. up, get .. started,
    bring .. online, rev up, bring .. back up, back up and running`,
  restart:
    `restart, reboot, bounce, reload, relaunch, off and on, power cycle, respawn, recycle, kick the, a kick,
    kick .. again, stop and start, turn .. off and, start .. over, cycle, refresh, revive`,
  pause:
    `pause, suspend, hold, go offline, take .. offline, for now, for a while, temporarily, metered, on hold,
    for a bit, freeze sync, for the moment, airplane, hotspot, roaming, tethering, a break, mobile data, cellular,
    on the train, on a plane, save bandwidth, data plan, battery, until i say, snooze, take a break, a rest, quiet`,
  resume:
    `resume, unpause, continue, carry on, back online, go online, reconnect, back on, go on, pick up, unfreeze,
    start .. again, sync .. again, un-pause, sync away, back on wifi, where .. left off, get going again,
    back in business, restart sync, go ahead`,
  check:
    `check, verify, test, validate, scan, examine, make sure, scrub, fsck, audit, confirm, rehearse, prove`,
  share:
    `share, offer, publish, make .. available, expose, distribute, hand .. to, pass .. to, give .. copy, spread,
    sharing, push .. to .. machine`,
  unshare:
    `unshare, un-share, stop share, no longer share, no longer .. shared, make .. private, withdraw, not be shared`,
  subscribe: `subscribe, keep a copy, keep .. copy, mirror, replica, replicate, copy .. here, copy of .. here,
    have .. here, receive, available offline, here too, here as well, sign up, over here, on this one, my own copy,
    follow .. volume, pull in, opt in, start receive`,
  unsubscribe:
    `unsubscribe, unsub, stop keep, stop keep a copy, stop mirror, stop receive, stop follow, stop replicate,
    stop subscribe, drop my copy, drop the copy, remove my copy, remove .. local copy, too big for, off this machine,
    off this laptop, opt out of, stop get, stop download, stop pull, stop fetch, stop copy`,
  sync:
    `sync, synchronize, synchronise, synced, synchronized, synchronization, in step, resync, replication, exchange, reconcile`,
  allow:
    `allow, let, permit, grant, give .. access, authorize, authorise, may, be able to, give .. permission, open .. to, whitelist`,
  deny:
    `deny, disallow, forbid, block, take .. away, prevent, bar, cut off, keep .. out, lock .. out, withdraw,
    no business, out of, hide .. from, lose access, no access, shut .. out, off limits, off-limits, not be able, not see,
    not read, not have access, not access, cut, cut .. access, close .. to`,
  revoke:
    `revoke, kick, kick .. out, ban, evict, expel, stolen, compromised, leaked, invalidate, decommission, retire,
    distrust, boot .. out, boot .. from, throw .. out of, sold, stole, hacked, log .. out, sign .. out, unpair, nicked,
    robbed, theft, thief, went missing, gave away, given away, got rid of, died, dead, broke down, for good, cut .. off,
    blacklist, deauthorize, disown, throw .. off, untrust, not trust, no longer trust, no longer .. member,
    not .. member, left the company, left the team, left .. on the`,
  invite:
    `invite, invitation, onboard, enroll, enrol, pair, join code, join link, qr, part of, hook up, bring .. in,
    bring .. into, bring .. on board, get .. in, get .. on, welcome, sign .. up, join us, join my, join our, join the,
    bought, brand new, new node, new machine, new laptop, new computer, new device, new phone, second computer,
    second machine, another machine, another computer, another node, another device`,
  leave: `leave, exit, quit, drop out, get out of, withdraw from, depart, opt out`,
  mount: `mount, fuse, file manager, normal folder, regular folder, ordinary folder, as a drive, as a folder,
    like a folder, as a filesystem, attach, file explorer, finder, nautilus, ordinary files, ordinary ones, normal files,
    regular files, like ordinary, like normal, like a drive, like a disk, network drive, local drive, my editor,
    normal tools, regular tools, other programs, other apps, vim, mountpoint, filesystem, file system`,
  unmount: `unmount, umount, dismount, eject, detach, un-mount, unbind`,
  purge:
    `purge, permanently, forever, for good, shred, expunge, irreversibly, irrecoverably, unrecoverable, completely,
    scrub, beyond recovery, obliterate, securely, ever existed, never existed, out of .. history, from .. history,
    not survive, all versions, every version, no way back, can not be recovered, nobody can recover, without a trace,
    sensitive, confidential, gdpr, redact, every trace, all trace, any trace, no trace`,
  free:
    `free .. up, free space, free some, reclaim, garbage, gc, compact, vacuum, make room, prune, make space, shrink,
    collect, clean .. up, cleanup, squeeze, slim down, trim, tidy, thin out, recover .. space, get .. space back,
    give back .. space, win back, release .. space, save .. space, housekeeping, unreferenced, orphaned, defragment`,
  resolve:
    `resolve, fix, settle, sort out, keep mine, keep my, keep the, keep their, merge, deal with, accept, pick, choose, get rid of the conflict`,
  limit:
    `limit, quota, cap, restrict, throttle, at most, no more than, maximum, max, rate limit, allowance, priority,
    slow .. down, ceiling, is enough, no more space, ration, budget of, upper bound, deprioritize, not exceed, up to`,
  install: `install, add, get, set .. up`,
  update:
    `update, upgrade, roll out, rollout, latest version, newest version, new version, newer version, new release,
    patch, bring .. to, newer, outdated version, bump, deploy .. version`,
  encrypt:
    `encrypt, encryption, encrypted, at rest, passphrase, gocryptfs, fscrypt, password protect, password-protect,
    steals, steal, unreadable, scramble, cipher, secure my, protect my, luks`,
  apply:
    `apply, activate, take effect, reload, load, put .. into effect, enact, deploy, pick up, make .. live, go live,
    make .. active, commit, put .. in force, into force, switch to, use the new, kick in, re-read, reread`,
  preview:
    `preview, dry run, dry-run, would change, would happen, would do, would .. change, will change, plan,
    before apply, simulate, pending, what will .. do, what will .. happen, what would, would .. do, effect, impact,
    consequences, without apply, what-if, rehearse, beforehand`,
  run: `run, execute, exec, compile, build, launch, offload`,
  forward: `forward, tunnel, proxy, socks, port-forward, port forward`,
  convert:
    `convert, turn .. into, transform, translate, render, as json, to json, into json, as csv, to csv, as html, to html, as text, to text,
    pipe .. through, run .. through`,
  watch: `dashboard, top, htop, live, monitor, real time, real-time, realtime, tui, at a glance, full screen,
    terminal interface, as it happens, happening, activity, ticker, keep an eye on, bird, overview`,
  unwanted:
    `not need, not want, no longer need, no longer want, done with, no use for, obsolete, unneeded, useless,
    pointless, outdated, redundant, unnecessary, not needed, no longer needed, no longer used, not use, superfluous,
    stale`,

  // Things
  file: `file, document, spreadsheet, doc, picture, image, entry, item`,
  folder:
    `folder, directory, dir, subfolder, subdirectory, place for, subdir, somewhere to put, somewhere to keep,
    somewhere for`,
  volume: `volume, vol, dataset, storage area`,
  snapshot: `snapshot, snap, checkpoint, restore point, save point, savepoint, recovery point, point in time,
    point-in-time, snapshotted, points .. go back, rollback point, points in time, saved state, frozen`,
  backup:
    `backup, back .. up, freeze, current state, the state, preserve, safety copy, safety net, bookmark, capture,
    fallback, risky, just in case, in case, safe point, safekeeping, save my work, save .. state, pin, milestone,
    backed up, something to go back to, so i can go back, so i can .. back, save where, where we are, how things are,
    as things stand, as it is now, as they are now, able to .. back, able to return, able to restore, in case i,
    before i .. anything`,
  history: `history, versions, old version, older version, earlier version, previous version, past version,
    prior version, revision, timeline, changelog, change log, over time, edits, who changed, who edited, who modified,
    who touched, who wrote, last edited, who last, been changed, been edited, was .. edited, was .. changed, blame,
    draft, saved, how many times, how often, evolution, evolved, edit by edit, messing with, messed with, story, past,
    been editing, been changing, last changed, who made, who saved, who did, audit trail, iterations, earlier copy,
    older copy, old copy, previous state, earlier state, git log, track record, when did .. change, modifications,
    version list, changed when, been edited by, version history, file history, last change, last edit, prior,
    earlier ones`,
  node:
    `node, machine, computer, device, peer, laptop, desktop, pc, host, member, box, phone, nas, workstation, pi,
    tablet, vps, raspberry, raspi, macbook, notebook, thinkpad, rig`,
  mesh: `mesh, cluster, network, fleet, swarm, group, tailnet`,
  others:
    `others, other node, other machine, other computer, other device, everyone, everybody, team, peers, all node,
    all machine, neighbours, neighbors`,
  self:
    `this node, this machine, this computer, this laptop, this device, this box, this host, myself, here, locally, my disk, local disk,
    my computer, my machine, hard drive, current directory, current folder, working directory, home directory, home folder, downloads, my desktop`,
  daemon:
    `lux9, lux, daemon, the node, my node, this node, a node, the service, the system, the server, the program,
    the software, the app, the process`,
  server: `server, service, file server`,
  process: `process, worker, ps, service, pid, thread, crashed, died, restarts`,
  log:
    `log, logs, output, stdout, stderr, logging, printed, messages, complain, complaining, saying, say, spew, console,
    journal, traceback, stack trace`,
  event: `event, activity, happening, going on`,
  config: `config, configuration, setting, lux9.yaml, yaml, conf, generation, configured, reconfiguration`,
  conflict:
    `conflict, clash, collision, conflicting, conflicted, both edited, edited .. same time, diverged, disagree,
    collided, clashed, at once, at the same time, simultaneously, concurrently, same file, two versions, duplicates,
    both changed, both modified, two of us, both sides, merge failed, failed to merge, unmerged, competing, fighting,
    divergent, out of step, sync-conflict, merge problem, merge issue, merge error, sync problem, sync error`,
  token: `token, api key, access key, credential, bearer, api access, secret key, password, session, key for,
    authenticate, authentication, auth, login for, log in, api, bearer token, oauth, pat`,
  browser:
    `browser, web, page, gui, ui, webui, website, web interface, web page, webpage, graphical, firefox, chrome,
    frontend, click, mouse, in a window, visual, safari, web app, webapp, portal, admin panel, control panel,
    web console, homepage`,
  translator: `translator, module, converter, wasm, filter, plugin`,
  registry: `registry, package, marketplace, app store, catalog, catalogue`,
  policy: `policy, rule, access rule, acl`,
  access: `access, permission, allowed, permitted, rights, granted, exposed, exported, privileges`,
  space:
    `space, disk usage, usage, du, storage, room, disk, take up, eat, hog, use up, occupy, consume, biggest,
    largest, full, heavy, gigabytes, megabytes, gb, footprint, fattest, fat, bulky, bloat, bloated, low on, out of space,
    culprit, capacity, stored, filling up, fill up, how much data, df, heaviest, huge, gigs, hungry, gobble, running out,
    mb, kb, tb, so large, so big, too large, so much, terabytes, weigh, weight`,
  size: `size, how big, how large, bytes, weigh`,
  details: `details, info, information, attributes, metadata, stat, properties, stats, statistics, describe`,
  owner:
    `owner, owns, mode, permissions, timestamp, mtime, last modified, modification, modified, created, owned,
    touched date, date, chmod, belongs, belong, how old, age, last touched, last saved, last updated, last written`,
  status:
    `status, state, running, alive, how is, how are, doing, uptime, is .. up, are .. up, ok, okay, fine, all right,
    alright, working, summary, healthy, health, all good, going, you there, you alive, you up, still up, still on,
    situation, sitrep, vitals, heartbeat, operational, functioning, condition, shape, holding up`,
  online:
    `online, connected, reachable, offline, there, around, available, connection, away, who is up, who is on,
    is on, logged on, active, awake, present, attached, sync with, talking to, down`,
  caughtup:
    `up to date, up-to-date, in sync, caught up, behind, out of sync, synced, finished sync, done sync, lagging,
    progress, out of date, reached, arrived, sync status, synchronized, replicated, got my, has my, have my, all copied,
    been copied, made it, latest changes, latest edits, propagated, last hear, last seen, last sync, heard from, current,
    fully, left to sync, backlog, outstanding, same everywhere, identical, far behind, still sync`,
  latency:
    `ping, latency, round trip, round-trip, rtt, how fast, respond, answer, reach, lag, how slow, response time,
    responsive, talk to, slow, get through to, get to, hear, contact, delay, speed, milliseconds, pingable, knock,
    packet, how long .. take, take .. answer, take .. reach, quick, how quick, fast, how far`,
  nat:
    `nat, firewall, upnp, netcheck, reach me, reach this, reach us, from outside, from the internet, connectivity,
    router, relay, inbound, incoming, am i reachable, connect to me, port open, public address, through to me, get to me,
    see me, find me, port forwarding, cgnat, hole punch, from the outside, publicly, open port, my network,
    my connection, network check, network test`,
  error:
    `error, fail, failed, failure, denied, refused, can not, not work, will not, rejected, unable, went wrong,
    eacces, eperm, blocked, could not, bounced, failing, fails, refuses, errors, crashes, denies, not let me, not save,
    not open`,
  trouble:
    `wrong, problem, issue, broken, trouble, weird, strange, misbehave, acting up, not work, off, flaky, fishy,
    odd, funny, buggy, glitch, wonky, not right, amiss, suspicious, strangely, weirdly, sluggish, malfunction, hiccup,
    playing up`,
  diagnose:
    `diagnose, diagnostic, doctor, troubleshoot, health check, healthcheck, checkup, check-up, self test,
    self-test, sanity, prerequisites, requirements, dependencies, installation, set up correctly, set up properly,
    set up right, installed correctly, environment, debug, diagnosis, my install, my system, my machine .. ready,
    once-over, once over, look over, self-check, selfcheck, preflight, fuse installed, what is missing, all it needs`,
  advice:
    `advice, advise, recommend, recommendation, suggest, suggestion, tip, worry, should i, attention, improve,
    warning, risk, should know, i should, at risk, finding, concern, hint, best practice, aware, worried, safe,
    would you change, would you do, doing wrong, do better, optimize, optimise, pitfall, weak spot, weakness, lose data,
    in danger, danger, overlooked, forgot, look into, look at, todo for me, need to do, needs fixing, needs doing,
    heads up, red flag, review, second copy, redundancy, one copy, single copy, feedback, neglect, neglecting,
    missing anything, anything i missed, to watch out, careful`,
  damage:
    `damage, damaged, corrupt, corrupted, corruption, integrity, intact, bit rot, bitrot, checksum, consistent,
    consistency, fsck, rotten, power cut, power outage, power failure, power loss, survive, survived, bad sectors,
    disk errors, flipped bits, decay, degraded, scrub, sound, readable, unharmed`,
  retention:
    `retention, retain, how long, keep .. history, keep .. versions, history for, expire, how far back,
    hang on to, hold on to, history .. days, versions .. days, keep .. days, keep .. weeks, keep .. months,
    go back .. far, older than, lifetime, history is kept, versions are kept`,
  origin:
    `computed, come from, derived, generated, produced, recipe, pipeline, origin, lineage, provenance, depend,
    built from, made from, calculated, inputs, dependency, how .. made, how .. built, feed, what makes, what creates,
    what builds, what generates, computes, source of, sources, derive, upstream, goes into, put together, stale`,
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
  loser: `conflict file, conflict copy, conflicting copy, conflicting version, losing version, other version`,
  demand: `on demand, on-demand, lazily, when needed`,
  cpu: `cpu, processor, run programs, run jobs, run commands, compute`,
  help: `help, what can you, what can i, commands, manual, documentation, how does .. work, how to use`,
  outsider:
    `without an account, no account, anyone, anybody, client, customer, colleague, coworker, friend, outsider,
    someone, somebody, public, publicly, by email, my boss, my mom`,
};
