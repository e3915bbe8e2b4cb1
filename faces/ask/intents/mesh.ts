import type { Intent } from "./intent.ts";

export const MESH: readonly Intent[] = [{
  run: "mesh init NAME",
  says: "Found the mesh NAME",
  undo: { never: "lux9 mesh leave takes the node out of its mesh" },
  cues:
    "make|found|form mesh +, mesh called|named, connect|link my|two =machines|=computers|=devices together|two",
  examples:
    "create a mesh called something | start a new mesh | found a network for my machines | set up a cluster",
}, {
  run: "mesh status",
  says: "Show the mesh, its nodes, and which copies are behind",
  cues:
    `status mesh|sync|others|@node +, caughtup ++, caughtup @node|node|others|@volume, asks mesh +, asks sync +,
    asks shared|subscribed +, asks online @node|node|others, why|not sync +, asks @node, @node,
    asks safe|safely stop|shutdown|wipe caughtup|sync +, asks copy|holder|where @volume, trouble|error sync|@node +`,
  examples: `how is the mesh doing | is everything in sync | is NODE up to date
    have my changes reached the other machines | mesh overview | which volumes are shared | is syncing finished
    why is NODE not syncing | who has a copy of VOLUME | is NODE online | when did we last hear from NODE
    has NODE got my latest changes | is it all copied to the others | sync seems stuck`,
}, {
  run: "mesh peers",
  says: "List the other nodes, and how they are reached",
  cues: `asks =nodes|=machines|=devices|=computers|=members|others ++, asks who online|mesh +,
    asks online node|others|@node +, =peers +, asks online, asks direct|directly|relayed|address @node|node, @node -,
    asks who sync|status|up +, asks many node|others +`,
  examples: `which nodes are online | list my devices | who is connected | show the peers
    what other machines are in the mesh | is NODE connected directly or by a relay | who else is there
    who am I syncing with | who is up`,
}, {
  run: "mesh ping NODE",
  says: "Measure how long NODE takes to answer",
  cues:
    "latency @node ++, =ping ++, latency, online|status @node +, check|fast|slow|speed online|link @node, @node -",
  examples: `ping NODE | what is the latency to NODE | can I reach NODE | is NODE alive
    how fast is the connection to NODE | does NODE respond | can I talk to NODE | is NODE slow`,
}, {
  run: "mesh netcheck",
  says: "Check whether other nodes can reach this one",
  cues:
    `nat ++, others|node latency|connect self|me +, check|diagnose|trouble =network|connection +, error connect +,
    error nat +, error node|others|@node connect|latency +, behind nat +`,
  examples:
    `can other nodes reach me | am I behind a NAT | check my network | is the firewall blocking connections
    why can nobody connect to this machine | others can not get through to me`,
}, {
  run: "invite [--role ROLE] [--expires SPAN]",
  says: "Make an invitation into the mesh",
  undo: { never: "an invitation holds until it is used or expires" },
  cues: `invite ++, =add|connect|link|hook|bring|=new node +,
    =add|connect|allow|get node|friend|colleague|someone mesh|join +, make code|link join, invite node +,
    invite outsider, ^add node|desktop|laptop mesh ++,
    join node|outsider|brother|sister|wife|husband !self !@invitation +, can|let|allow|may join +`,
  examples:
    `invite a new machine | add my laptop to the mesh | create an invitation | I want to connect another computer
    get my phone onto the network | let a friend join | pair a new device | give me a code so that another node can join
    my other laptop should be part of this | hook up the computer that I bought | how do I get a second machine in`,
}, {
  run: "deploy NAME --dry-run",
  says: "Show how NAME would be set up by ssh",
  cues: "=deploy ++",
  examples: "deploy a node by ssh",
}, {
  run: "join INVITATION",
  says: "Join a mesh",
  undo: { never: "lux9 mesh leave takes the node out of its mesh" },
  cues:
    `@invitation +++, join +, join mesh +, join|accept|use|got|received|redeem|sent invite +, connect|=add self mesh,
    =have|=got|=received|=here|=with invite ++`,
  examples: `join the mesh with this invitation | I got an invite code | accept the invitation
    connect this machine to an existing mesh`,
}, {
  run: "mesh leave --yes",
  says: "Take this node out of the mesh",
  undo: { never: "joining again needs a new invitation" },
  cues: "leave mesh +, remove|disconnect self|me mesh, unwanted mesh +",
  examples: "leave the mesh | take this machine out of the network | I want out of the mesh for good",
}, {
  run: "mesh revoke NODE",
  says: "Remove NODE from the mesh",
  undo: { never: "the node needs a new invitation to come back" },
  destroys: true,
  cues: `revoke @node ++, revoke node +, remove|lost|unwanted|deny @node +, remove|lost node,
    remove|revoke @node|node mesh +, trust @node, stop|unwanted @node member|mesh +, @node -`,
  examples:
    `remove NODE from the mesh | my laptop was stolen | kick NODE out | revoke NODE | I lost NODE, lock it out
    NODE is not trusted any more | NODE was sold | NODE should not be a member any more | NODE is dead`,
}, {
  run: "mesh role NODE ROLE",
  says: "Give NODE the role ROLE",
  undo: { never: "lux9 mesh role sets the earlier role again" },
  cues:
    "role|admin|administrator|reader|promote|demote @node ++, role|promote|demote +, =make @node member|relay|readonly +",
  examples:
    "make NODE an admin | change the role of NODE to reader | demote NODE | promote NODE to administrator",
}, {
  run: "mesh allow NODE [PATH] [--write ?write] [--cpu ?cpu] [--net ADDRESS]",
  says: "Let NODE use [PATH of] this node",
  undo: "configuration",
  cues: `allow @node ++, allow @node @path|cpu +, access @node @path, allow node, share @node @path !@volume,
    =can|=should @node @path !asks +, @node @path`,
  examples: `let NODE read FOLDER | give NODE write access to FOLDER | allow NODE to run programs here
    grant NODE access to FOLDER | NODE should be able to see FOLDER | permit NODE to use my processor
    NODE may look into FOLDER`,
}, {
  run: "mesh deny NODE [PATH] [--cpu ?cpu] [--net ADDRESS]",
  says: "Take back what NODE may use [of PATH]",
  undo: "configuration",
  cues:
    "deny @node ++, deny @node @path +, stop|revoke|remove|undo|unwanted access|allow|read|show|write @node +, stop|revoke|remove|unwanted @node @path +, deny access",
  examples:
    "take away the access of NODE to FOLDER | stop NODE from reading FOLDER | block NODE from FOLDER | NODE should no longer see FOLDER",
}, {
  run: "mesh allowed",
  says: "List what other nodes may use of this one",
  cues: `asks access|allow @node|others|node +, asks access +, asks what|who can @node|others|node,
    asks did|have|has give|gave|given|allow|granted @node ++`,
  examples:
    `what may other nodes access | what is NODE allowed to do here | who has access to my files | list the grants
    what can NODE see`,
}, {
  run: "mesh pause [NAMEDVOLUME]",
  says: "Stop exchanging changes [of NAMEDVOLUME] with other nodes",
  undo: { run: "mesh resume [NAMEDVOLUME]" },
  cues:
    "pause +, pause sync|mesh|@volume +, stop sync +, disconnect +, disconnect|stop mesh|others|transfer|traffic, pause stop sync",
  examples:
    "pause syncing | go offline for a while | stop syncing for now | I am on a metered connection | hold VOLUME | disconnect from the other nodes",
}, {
  run: "mesh resume [NAMEDVOLUME]",
  says: "Exchange changes [of NAMEDVOLUME] with other nodes again",
  undo: { run: "mesh pause [NAMEDVOLUME]" },
  cues: "resume +, resume sync|mesh|@volume +, start|restart sync +",
  examples: "resume syncing | go back online | unpause VOLUME | reconnect to the mesh | start syncing again",
}, {
  run: "mesh voters",
  says: "List the nodes that make /agreed final",
  cues: "voter|quorum|vote|consensus ++",
  examples: "who are the voters | do we have a quorum | which nodes vote",
}, {
  run: "mesh voters add NODE",
  says: "Make NODE a voter",
  undo: { run: "mesh voters remove NODE" },
  cues: "make|allow voter|vote @node ++",
  examples: "make NODE a voter | add NODE to the voters",
}, {
  run: "share SHARED [--sync ?@local] [--with NODES] [TERMS]",
  says: "Share SHARED with other nodes [(only NODES)]",
  undo: { never: "other nodes may copy it at once; lux9 unshare stops sharing" },
  cues: `share +, share @volume|@local|@path|volume|folder +, share @node|others +,
    allow|sync|upload others|@node @volume|@local +, sync @local|@volume|@folder across|between|others +,
    @node @volume +, give|need|send|get @node @volume, allow sync @volume +`,
  examples: `share VOLUME with NODE | share the volume VOLUME with everyone read-only
    make VOLUME available to my other machines | share LOCAL | let the others have VOLUME | offer VOLUME to the mesh
    sync LOCAL across my computers | I want VOLUME on NODE too | NODE needs VOLUME | give NODE a copy of VOLUME`,
}, {
  run: "unshare NAMEDVOLUME",
  says: "Stop sharing the volume NAMEDVOLUME",
  undo: { never: "lux9 share shares it again" },
  cues: "unshare ++, unshare @volume|@path +, stop|remove|undo|unwanted share|shared ++",
  examples:
    "stop sharing VOLUME | unshare VOLUME | make VOLUME private again | VOLUME should no longer be shared",
}, {
  run: "subscribe OFFERED [--sync LOCAL] [--contents on-demand ?demand]",
  says: "Keep a copy of the shared volume OFFERED on this node",
  undo: { never: "lux9 unsubscribe stops it, and keeps the copy" },
  cues:
    "=subscribe ++, subscribe +, subscribe @volume|volume +, download|copy|sync @volume|volume @node|shared +, download|copy|sync|want @volume|volume self +",
  examples:
    `subscribe to VOLUME | keep a copy of VOLUME on this machine | get the volume that NODE shares | mirror VOLUME here
    I want the shared VOLUME on this laptop too | replicate VOLUME from NODE`,
}, {
  run: "unsubscribe NAMEDVOLUME",
  says: "Stop keeping the volume NAMEDVOLUME up to date here; its files stay",
  undo: { never: "lux9 subscribe starts it again" },
  cues:
    `unsubscribe ++, unsubscribe @volume +, stop|remove|unwanted subscribe|subscription|copy @volume|volume +,
    stop sync @volume +, stop|unwanted @volume self +, stop subscription +`,
  examples:
    `unsubscribe from VOLUME | stop keeping a copy of VOLUME here | I no longer want VOLUME on this machine
    stop syncing VOLUME to this laptop | drop my copy of VOLUME | VOLUME is too big for this laptop`,
}, {
  run: "forward PORT --via NODE REMOTE",
  says: "Reach REMOTE of NODE at port PORT of this machine",
  undo: { never: "it runs until you stop it" },
  cues: `forward ++, port @node ++, port @number, latency|connect|access @node database|@address|ssh|postgres,
    @node @number +, @node postgres|mysql|redis|database|vnc|rdp|grafana +`,
  examples: `forward port NUMBER from NODE | tunnel to the database on NODE | reach port NUMBER on NODE
    proxy my traffic through NODE | get at the database of NODE on NUMBER`,
}, {
  run: "cpu NODE -- COMMAND",
  says: "Run COMMAND on NODE, with the files of this folder",
  undo: { never: "the program may do anything that you may" },
  cues: "run @node ++, run remote|remotely|another|other node|remotely, ssh|shell|cpu @node +",
  examples:
    "run make on NODE | execute the tests on NODE | use the processor of NODE for this build | compile this on another machine | give me a shell on NODE",
}, {
  run: "attest [NODE]",
  says: "Check what a node runs",
  cues: "attest|attestation|tpm|genuine|trustworthy ++, tampered|tamper|check|trust @node +, software @node",
  examples:
    "attest NODE | has NODE been tampered with | verify what software NODE runs | check the TPM of NODE",
}, {
  run: "lock --list",
  says: "List the locks of the mesh",
  cues: "asks lock +",
  examples: "which locks are held | who holds the lock",
}, {
  run: "lock NAME -- COMMAND",
  says: "Run COMMAND while no other node holds the lock NAME",
  undo: { never: "the program may do anything that you may" },
  cues: "run lock +, one node time +",
  examples: "run this on one node at a time | take a lock while the job runs",
}, {
  run: "once NAME -- COMMAND",
  says: "Run COMMAND at most once in the mesh",
  undo: { never: "the program may do anything that you may" },
  cues: "run once +, exactly|only once",
  examples: "run the migration only once in the mesh | make sure this job happens exactly once",
}, {
  run: "update roll RELEASE [--canary NODE]",
  says: "Update the nodes to RELEASE, one at a time",
  undo: { never: "lux9 update rollback takes the nodes back" },
  cues: "update +, update node|daemon|mesh|release|@release +, @release +, @release node|others +",
  examples: `update all nodes | upgrade lux9 to the newest version | roll out the release to the fleet
    install the new version everywhere | bring every machine to the new release`,
}, {
  run: "update status",
  says: "Show the update, and the version of each node",
  cues: "asks update +, status|caughtup update +, asks release =nodes|=machines|others|@node|each +",
  examples: "how is the update going | which version does each node run | is the rollout finished",
}, {
  run: "update rollback",
  says: "Take the nodes back to their previous version",
  undo: { never: "lux9 update roll updates them again" },
  cues: "restore|undo update +, downgrade ++, restore release daemon|node",
  examples: "roll back the update | downgrade lux9 | undo the upgrade",
}, {
  run: "update pause",
  says: "Let no further node update",
  undo: { run: "update resume" },
  cues: "pause|stop update +",
  examples: "pause the update | stop the rollout",
}, {
  run: "update resume",
  says: "Go on with the update",
  undo: { run: "update pause" },
  cues: "resume update +",
  examples: "resume the update | continue the rollout",
}, {
  run: "release list",
  says: "List the releases",
  cues: "asks =releases ++, asks update|release available|there|newer",
  examples: "which releases are available | is there a newer version",
}];
