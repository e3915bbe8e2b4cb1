------------------------------ MODULE Finality ------------------------------
(* One height of finality.md: voters choose one checkpoint, in rounds.        *)
(* What is signed stays signed, and reaches anybody at any time or never.     *)
(* Heights need no model: the next one starts when this one is final.         *)
EXTENDS Naturals, Sequences, FiniteSets, TLC

CONSTANTS
  Awake,    \* honest voters
  Asleep,   \* honest voters that stop for good once the network is calm
  Liars,    \* have signed everything, and show it to whom they like
  Values,   \* checkpoints that can be proposed
  Rounds,   \* rounds looked at
  Calm,     \* the network is calm from some moment before this round; 0: never
  Form,     \* "rounds", or the naive forms: "once" and "again"
  None, Skip

VARIABLES
  vote,     \* vote[h][r]: what h voted for in round r, or None
  skip,     \* skip[h]: the rounds in which h signed SKIP
  left,     \* left[h][r]: the certificate by which h left round r: a value or Skip
  calm      \* from now on timers are longer than messages take

vars == <<vote, skip, left, calm>>
Honest == Awake \cup Asleep
Quorum == (2 * Cardinality(Honest \cup Liars) + 2) \div 3     \* two thirds, rounded up

Round(h) == Len(left[h]) + 1
Voted(r, v) == {h \in Honest : vote[h][r] = v}
Skipped(r) == {h \in Honest : r \in skip[h]}
\* A voter that leaves a round by a certificate for v signs FINAL, unless it signed SKIP.
Finals(r, v) == {h \in Honest : Round(h) > r /\ left[h][r] = v /\ r \notin skip[h]}

Can(S) == Cardinality(S) + Cardinality(Liars) >= Quorum       \* if the liars help
Must(S) == Cardinality(S \cap Awake) >= Quorum                \* whatever they do

Final(v, Is(_)) ==
  IF Form = "rounds" THEN \E r \in 1..Rounds : Is(Finals(r, v))
                     ELSE Is({h \in Honest : \E r \in 1..Rounds : vote[h][r] = v})

\* The last round that was not skipped binds all that come after it.
Justified(r, v) ==
  \/ Form # "rounds"
  \/ \A i \in 1..(r - 1) : Can(Skipped(i))
  \/ \E p \in 1..(r - 1) : /\ Can(Voted(p, v))
                           /\ \A i \in (p + 1)..(r - 1) : Can(Skipped(i))

-----------------------------------------------------------------------------
\* Before the calm every leader may lie; in the round Calm the first to vote leads.
MayVote(h, v) ==
  LET r == Round(h) IN
  /\ r <= Rounds /\ vote[h][r] = None /\ Justified(r, v)
  /\ r = Calm => \A g \in Honest : vote[g][r] \in {None, v}

MayLeave(h, c) ==
  LET r == Round(h) IN
  /\ r <= Rounds /\ (r + 1 = Calm => calm)
  /\ CASE Form = "once"  -> FALSE
       [] Form = "again" -> c = Skip
       [] OTHER          -> IF c = Skip THEN Can(Skipped(r)) ELSE Can(Voted(r, c))

\* What h can do now without help from liars and sleepers.
Moves(h) ==
  LET r == Round(h) IN
  /\ r <= Rounds
  /\ \/ (r = Calm \/ Form # "rounds") /\ \E v \in Values : MayVote(h, v)
     \/ Form = "rounds" /\ \/ \E g \in Awake : Round(g) > r
                           \/ \E v \in Values : Must(Voted(r, v))
                           \/ Must(Skipped(r))

MayTimeOut(h) ==
  /\ Form = "rounds" /\ Round(h) <= Rounds /\ Round(h) \notin skip[h]
  /\ calm => \A g \in Awake : ~Moves(g)

Init ==
  /\ vote = [h \in Honest |-> [r \in 1..Rounds |-> None]]
  /\ skip = [h \in Honest |-> {}]
  /\ left = [h \in Honest |-> <<>>]
  /\ calm = FALSE

Next ==
  \/ Calm > 0 /\ ~calm /\ calm' = TRUE /\ UNCHANGED <<vote, skip, left>>
  \/ \E h \in (IF calm THEN Awake ELSE Honest) :
       \/ /\ MayTimeOut(h)
          /\ skip' = [skip EXCEPT ![h] = @ \cup {Round(h)}]
          /\ UNCHANGED <<vote, left, calm>>
       \/ \E v \in Values : /\ MayVote(h, v)
                            /\ vote' = [vote EXCEPT ![h][Round(h)] = v]
                            /\ UNCHANGED <<skip, left, calm>>
       \/ \E c \in Values \cup {Skip} : /\ MayLeave(h, c)
                                        /\ left' = [left EXCEPT ![h] = Append(@, c)]
                                        /\ UNCHANGED <<vote, skip, calm>>

Spec == Init /\ [][Next]_vars
Symmetry == Permutations(Awake) \cup Permutations(Asleep) \cup Permutations(Values)

-----------------------------------------------------------------------------
\* No two certificates for different checkpoints of one height.
Agreement == \A v, w \in Values : Final(v, Can) /\ Final(w, Can) => v = w

\* From whatever state the calm begins, it never ends before something is final.
Progress ==
  calm => \/ \E v \in Values : Final(v, Must)
          \/ \E h \in Awake : Moves(h) \/ MayTimeOut(h)
=============================================================================
