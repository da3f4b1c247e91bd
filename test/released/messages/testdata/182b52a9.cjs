var __defProp = Object.defineProperty;
var __getOwnPropDesc = Object.getOwnPropertyDescriptor;
var __getOwnPropNames = Object.getOwnPropertyNames;
var __hasOwnProp = Object.prototype.hasOwnProperty;
var __export = (target, all) => {
  for (var name2 in all)
    __defProp(target, name2, { get: all[name2], enumerable: true });
};
var __copyProps = (to, from, except, desc) => {
  if (from && typeof from === "object" || typeof from === "function") {
    for (let key of __getOwnPropNames(from))
      if (!__hasOwnProp.call(to, key) && key !== except)
        __defProp(to, key, { get: () => from[key], enumerable: !(desc = __getOwnPropDesc(from, key)) || desc.enumerable });
  }
  return to;
};
var __toCommonJS = (mod) => __copyProps(__defProp({}, "__esModule", { value: true }), mod);

// <stdin>
var stdin_exports = {};
__export(stdin_exports, {
  ACCOUNTS_REPORT: () => ACCOUNTS_REPORT,
  ARCHIVE_STATE: () => ARCHIVE_STATE,
  CHECKSUM_ANSWER: () => CHECKSUM_ANSWER,
  CHECKSUM_REQUEST: () => CHECKSUM_REQUEST,
  DEPOSED: () => DEPOSED,
  FAR_PRIMARY: () => FAR_PRIMARY,
  FEED: () => FEED,
  FOLLOWED_SITE: () => FOLLOWED_SITE,
  GONE_ANSWER: () => GONE_ANSWER,
  GROUP_ACCOUNT: () => GROUP_ACCOUNT,
  INTENT: () => INTENT,
  INTENT_ANSWER: () => INTENT_ANSWER,
  JOB_PROGRESS: () => JOB_PROGRESS,
  LINK_QUESTION: () => LINK_QUESTION,
  MEMBER_STATUS: () => MEMBER_STATUS,
  OUTSIDE_ROWS: () => OUTSIDE_ROWS,
  OUTSIDE_STATE: () => OUTSIDE_STATE,
  PASSWORDS_ANSWER: () => PASSWORDS_ANSWER,
  PUBLISH_REQUEST: () => PUBLISH_REQUEST,
  RAFT_MESSAGES: () => RAFT_MESSAGES,
  RECOVERED: () => RECOVERED,
  RECOVER_PLAN: () => RECOVER_PLAN,
  RECOVER_REQUEST: () => RECOVER_REQUEST,
  RENEW_ANSWER: () => RENEW_ANSWER,
  RESTORE_ANSWER: () => RESTORE_ANSWER,
  RESTORE_REQUEST: () => RESTORE_REQUEST,
  ROUTE: () => ROUTE,
  SITE_ANSWER: () => SITE_ANSWER,
  SITE_REQUEST: () => SITE_REQUEST,
  SITE_STATUS: () => SITE_STATUS,
  STATEMENTS: () => STATEMENTS,
  STATEMENT_EXAMPLE: () => STATEMENT_EXAMPLE,
  TOLD_PASSWORDS: () => TOLD_PASSWORDS,
  TRANSFER: () => TRANSFER,
  TRANSFER_ANSWER: () => TRANSFER_ANSWER,
  VERIFY_REPORT: () => VERIFY_REPORT,
  VERIFY_REQUEST: () => VERIFY_REQUEST,
  WANTED_ACCOUNTS: () => WANTED_ACCOUNTS,
  messageIn: () => messageIn
});
module.exports = __toCommonJS(stdin_exports);

// api/wire/accountsReport.ts
var import_valibot3 = require("valibot");

// api/wire/schema.ts
var import_valibot = require("valibot");

// api/mysql/gtid.ts
var UUID = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/;
var TAG = /^[a-z_][a-z0-9_]{0,31}$/;
var INTERVAL = /^(\d+)(?:-(\d+))?$/;
function parseGtidSet(text2) {
  const known = parsed.get(text2);
  if (known !== void 0) return known;
  const set = parse(text2);
  if (parsed.size >= PARSED_MAX) parsed.clear();
  parsed.set(text2, set);
  return set;
}
function isGtids(value) {
  try {
    return typeof value === "string" && parseGtidSet(value) !== void 0;
  } catch {
    return false;
  }
}
var PARSED_MAX = 64;
var parsed = /* @__PURE__ */ new Map();
function parse(text2) {
  const sets = /* @__PURE__ */ new Map();
  for (const part of text2.toLowerCase().replace(/\s/g, "").split(",")) {
    if (part === "") continue;
    for (const [source, interval] of parsePart(part)) {
      const list = sets.get(source);
      if (list === void 0) sets.set(source, [interval]);
      else list.push(interval);
    }
  }
  return normalise(sets);
}
function parsePart(part) {
  const [uuid3 = "", ...items] = part.split(":");
  if (!UUID.test(uuid3) || items.length === 0) throw new Error(`not a GTID set: "${part}"`);
  let source = uuid3;
  return items.flatMap((item) => {
    const match = INTERVAL.exec(item);
    if (match === null && TAG.test(item)) {
      source = `${uuid3}:${item}`;
      return [];
    }
    const first = Number(match?.[1]);
    const last = Number(match?.[2] ?? match?.[1]);
    if (match === null || first < 1 || !Number.isSafeInteger(last))
      throw new Error(`not a GTID interval: "${item}" in "${part}"`);
    return last < first ? [] : [[source, [first, last]]];
  });
}
function normalise(sets) {
  const out = /* @__PURE__ */ new Map();
  for (const [source, list] of [...sets].sort(([a], [b]) => a < b ? -1 : 1)) {
    const merged = mergeIntervals(list);
    if (merged.length > 0) out.set(source, merged);
  }
  return out;
}
function mergeIntervals(list) {
  const out = [];
  for (const [first, last] of [...list].sort((a, b) => a[0] - b[0])) {
    const previous = out.at(-1);
    if (previous !== void 0 && first <= previous[1] + 1)
      out[out.length - 1] = [previous[0], Math.max(previous[1], last)];
    else out.push([first, last]);
  }
  return out;
}

// api/kinds/isMap.ts
var isMap = (value) => typeof value === "object" && value !== null && !Array.isArray(value);

// api/wire/schema.ts
var import_valibot2 = require("valibot");
function messageIn(schema, body) {
  if (!isMap(body)) return "the message is not a JSON object";
  const { output, issues } = (0, import_valibot.safeParse)(schema, body, { abortEarly: true });
  return issues === void 0 ? output : sentenceOf(issues[0]);
}
function sentenceOf({ path, message }) {
  const names = (path ?? []).map(({ key }) => typeof key === "number" ? `[${key}]` : `.${String(key)}`);
  return `${names.join("").slice(1)} ${message}`;
}
var SHOWN_MAX = 60;
function shown(value) {
  if (value === void 0) return "nothing";
  if (Array.isArray(value)) return `a list of ${value.length}`;
  if (typeof value === "object" && value !== null) return "an object";
  return JSON.stringify(typeof value === "string" ? value.slice(0, SHOWN_MAX) : value);
}
var must = (expected) => ({ input }) => `must be ${expected}; got ${shown(input)}`;
var mustHidden = (expected) => ({ input }) => `must be ${expected}; got ${input === void 0 ? "nothing" : "something else, which is not shown"}`;
var text = (0, import_valibot.string)(must("a text"));
var flag = (0, import_valibot.boolean)(must("true or false"));
var name = (0, import_valibot.custom)((value) => typeof value === "string" && value !== "", must("a name"));
var gtids = (0, import_valibot.custom)(isGtids, must("a set of GTIDs"));
var count = (0, import_valibot.custom)(
  (value) => Number.isSafeInteger(value) && Number(value) >= 0,
  must("a whole number, 0 or more")
);
var positive = (0, import_valibot.custom)(
  (value) => Number.isSafeInteger(value) && Number(value) > 0,
  must("a whole number above 0")
);
var number = (0, import_valibot.custom)(Number.isFinite, must("a number"));
var orOf = (words2) => [words2.slice(0, -1).join(", "), ...words2.slice(-1)].join(" or ");
var oneOf = (...words2) => (0, import_valibot.picklist)(words2, must(orOf(words2)));
var wordOf = () => (0, import_valibot.custom)((value) => typeof value === "string", must("a text"));
var matching = (pattern, expected) => (0, import_valibot.custom)((value) => typeof value === "string" && pattern.test(value), must(expected));
var secret = (fits, expected) => (0, import_valibot.custom)(fits, mustHidden(expected));
var sentence = (most) => (0, import_valibot.pipe)(
  text,
  (0, import_valibot.transform)((long) => long.slice(0, most))
);
var listOf = (item) => (0, import_valibot.array)(item, must("a list"));
var shortListOf = (item, most) => (0, import_valibot.pipe)(listOf(item), (0, import_valibot.maxLength)(most, must(`a list of ${most} at most`)));
var mapOf = (value) => (0, import_valibot.pipe)((0, import_valibot.custom)(isMap, must("a map")), (0, import_valibot.record)((0, import_valibot.string)(), value));
var fields = (entries) => (0, import_valibot.object)(entries, (issue) => {
  const missing = issue.path?.[0].key;
  const schema = missing === void 0 ? void 0 : entries[String(missing)];
  return schema === void 0 ? must("an object")(issue) : wordsFor(schema, issue);
});
function wordsFor(schema, issue) {
  const { message } = schema;
  return typeof message === "function" ? String(message({ ...issue, path: void 0 })) : must("there")(issue);
}
var mark = (0, import_valibot.optional)(
  (0, import_valibot.pipe)(
    flag,
    (0, import_valibot.transform)((is) => is || void 0)
  )
);

// api/wire/accountsReport.ts
var TEXT_MAX = 1024;
var HOSTS_MAX = 32;
var words = sentence(TEXT_MAX);
var DECLARED_STATE = fields({
  owner: text,
  /**
   * applied: all of it is so in MySQL. absent: nothing of it is there. refused: `why` says what is not so.
   */
  state: oneOf("applied", "absent", "refused"),
  /** In MySQL's words, or ours; a sentence. */
  why: (0, import_valibot2.optional)(words),
  /**
   * Of a user: MySQL has the wanted passwords on every host, whatever else it refuses.
   */
  hasPasswords: mark,
  /** Of a user: for which it exists. */
  hosts: (0, import_valibot2.optional)(
    (0, import_valibot3.pipe)(
      (0, import_valibot3.array)(words),
      (0, import_valibot3.transform)((hosts) => hosts.slice(0, HOSTS_MAX))
    )
  ),
  /** What somebody had changed in MySQL and was put right last; RFC 3339. */
  corrected: (0, import_valibot2.optional)(fields({ at: words, what: words }))
});
var states = (0, import_valibot3.pipe)(
  (0, import_valibot3.array)((0, import_valibot3.fallback)((0, import_valibot2.optional)(DECLARED_STATE), void 0)),
  (0, import_valibot3.transform)((entries) => entries.filter((entry) => entry !== void 0))
);
var ACCOUNTS_REPORT = fields({
  /** Of the document that is carried out; absent = this agent has none. */
  revision: (0, import_valibot2.optional)(words),
  /** Whether mysqld was compared with all of it since it came. */
  isComplete: flag,
  /** Why nothing of it is carried out now; the end of a sentence. */
  waitsFor: (0, import_valibot2.optional)(words),
  users: states,
  databases: states
});

// api/wire/archiveState.ts
var import_valibot4 = require("valibot");
var PROBLEM_MAX = 1e3;
var moment = (0, import_valibot4.custom)(
  (value) => typeof value === "string" && /^\d{4}-\d\d-\d\dT/.test(value) && !Number.isNaN(Date.parse(value)),
  must("a moment")
);
var ARCHIVE_GAP = fields({
  gtids: text,
  /** The last moment that is archived before it; absent = nothing was. */
  after: (0, import_valibot2.optional)(moment),
  /** When the archive went on. */
  until: moment,
  /** Of the piece behind it. */
  number: count,
  /**
   * Nothing is missing: from here on the archive is encrypted with another key, or no longer, or only now.
   */
  isOtherKey: mark
});
var ARCHIVE_STATE = fields({
  /** Earliest and latest moment that a restore can reach without a gap between them; absent = none yet. */
  from: (0, import_valibot2.optional)(moment),
  to: (0, import_valibot2.optional)(moment),
  /** When this was so. */
  at: moment,
  /** Of the newest transaction that is archived: after it nothing has changed until `to`. */
  lastCommit: (0, import_valibot2.optional)(moment),
  /** Of all pieces. */
  bytes: (0, import_valibot4.fallback)(number, 0),
  /** Why it does not go on, in a sentence; absent = it does. */
  problem: (0, import_valibot4.fallback)(
    (0, import_valibot2.optional)(
      (0, import_valibot4.pipe)(
        sentence(PROBLEM_MAX),
        (0, import_valibot4.transform)((why) => why || void 0)
      )
    ),
    void 0
  ),
  /** The last hole in the history that no backup leads across. */
  gap: (0, import_valibot4.fallback)((0, import_valibot2.optional)(ARCHIVE_GAP), void 0),
  /**
   * Paths of the backups that a restore to a moment of the last `keepMs` needs: they must stay. Absent = not
   * known yet.
   */
  needs: (0, import_valibot4.fallback)((0, import_valibot2.optional)(listOf(text)), void 0)
});

// api/wire/group.ts
var LAST_GROUP = fields({ term: count, view: count, members: listOf(name) });
var GROUP_ACCOUNT = fields({
  type: (0, import_valibot2.literal)("groupAccount"),
  clusterId: text,
  from: name,
  /** The highest it knows. */
  term: count,
  standing: oneOf("down", "out", "joins", "in", "lost"),
  /** All that it has executed or received; absent = nobody can tell. */
  has: (0, import_valibot2.optional)(gtids),
  /** It has given up its data for a copy. */
  isCopying: mark,
  /** What its binary logs no longer have. */
  purged: (0, import_valibot2.optional)(gtids),
  /** The group as it last knew it. */
  group: (0, import_valibot2.optional)(LAST_GROUP),
  /** Whom its group lists, whatever their state. */
  lists: (0, import_valibot2.optional)(listOf(name)),
  primary: (0, import_valibot2.optional)(name),
  /** Every member of its group takes writes: who joins has to know. */
  isMulti: mark,
  /** Clients may write there. */
  writes: mark,
  /** Of the replicas' account: it entered the group with a former one. */
  isOutdated: mark,
  /** It makes accounts, or changes the mode: nobody joins meanwhile. */
  isBusy: mark,
  /** It asks to begin a group. */
  asks: (0, import_valibot2.optional)(
    fields({ term: count, since: (0, import_valibot2.optional)(fields({ term: count, view: count })), needed: listOf(name) })
  ),
  agreedTo: (0, import_valibot2.optional)(name),
  /** Of its mysqld; by it the group names its members. */
  serverUuid: (0, import_valibot2.optional)(text),
  /** It is primary and gives that up: who comes next was not chosen by a failure. */
  handsOver: mark,
  /** Reads may be served there. */
  serving: flag,
  lagMs: number,
  /** Of its pod. */
  address: text
});

// api/wire/intent.ts
var import_valibot5 = require("valibot");

// api/wire/outside.ts
var OUTSIDE_STATE = fields({
  /** All that the endpoints which answer have committed; read after whether they are closed. */
  gtids,
  /** One of them answers, and takes writes. */
  isWritable: flag,
  /** Why more may be committed, as the end of a sentence "waits for"; absent = all are read-only. */
  open: (0, import_valibot2.optional)(text),
  /** Also to their administrators. */
  isSealed: flag,
  /** Of a check, a sentence or two each: what stands in the way, and what is good to know. */
  obstacles: (0, import_valibot2.optional)(listOf(text)),
  notes: (0, import_valibot2.optional)(listOf(text))
});

// api/wire/site.ts
var uuid = matching(/^[0-9a-f-]{36}$/i, "a UUID");
var DEPOSED = fields({ epoch: count, writer: uuid });
var FOLLOWED_SITE = fields({
  /** Its cluster id; absent = not known yet. */
  clusterId: (0, import_valibot2.optional)(uuid),
  /** Where the own link listens; absent = there is none now. */
  host: (0, import_valibot2.optional)(text),
  port: (0, import_valibot2.optional)(count),
  /**
   * This cluster has no history of its own yet, and begins as a follower. Absent: it becomes one only when it
   * gives the writes away.
   */
  begins: (0, import_valibot2.optional)(flag),
  deposed: (0, import_valibot2.optional)(DEPOSED),
  /** How long after the other it executes a transaction; absent = at once. */
  delayMs: (0, import_valibot2.optional)(count),
  /** It is in another Kubernetes, and the link reaches its primary. */
  isFar: (0, import_valibot2.optional)(flag),
  /** The link may read its archive. */
  hasArchive: (0, import_valibot2.optional)(flag),
  /** Of a server outside: those that are followed; absent = all. */
  databases: (0, import_valibot2.optional)(listOf(text))
});
var SITE_REQUEST = (0, import_valibot2.variant)("do", [
  /** Takes no more writes for so long, and then again. Answers what it has committed. */
  fields({ do: (0, import_valibot2.literal)("close"), forMs: count }),
  /** Takes writes again at once. */
  fields({ do: (0, import_valibot2.literal)("reopen") }),
  /**
   * Names the other as the writer. From then on this one opens only when it is named again. `own`: what the
   * other's agents have written for themselves while it followed.
   */
  fields({ do: (0, import_valibot2.literal)("give"), to: uuid, own: (0, import_valibot2.optional)(gtids) }),
  /** Waits until it has executed these, and whether that has made it the writer. */
  fields({ do: (0, import_valibot2.literal)("await"), gtids, forMs: count }),
  /** Executes what has come, and names itself the writer in this epoch, without the other's word. */
  fields({ do: (0, import_valibot2.literal)("take"), epoch: count }),
  /** Counts these as executed, by an empty transaction for each: as many as fit in so long. */
  fields({ do: (0, import_valibot2.literal)("note"), gtids, forMs: count }),
  /** To one that was deposed: what the new writer has answered. It gives up the rest, and follows. */
  fields({ do: (0, import_valibot2.literal)("return"), gtids, purged: gtids, base: gtids }),
  /** Of one that follows a server outside: asks that, with `check` also whether it is fit. */
  fields({ do: (0, import_valibot2.literal)("ask"), check: flag }),
  /** For so long it takes the writes as soon as that server is closed, and all of it has come. 0 ends it. */
  fields({ do: (0, import_valibot2.literal)("cutOver"), forMs: count }),
  /** For so long it asks a cluster in another Kubernetes for the writes. 0 ends it. */
  fields({ do: (0, import_valibot2.literal)("want"), forMs: count }),
  /** What that cluster's leader would answer to `await`. */
  fields({ do: (0, import_valibot2.literal)("far"), gtids, forMs: count })
]);
var SITE_STATUS = fields({
  /**
   * writes; closed: for a moment, while the writer changes; gives: it names the other; follows; returns: it
   * was deposed, and does not have the row yet that says so.
   */
  phase: text,
  /** Of the last change of the writer; 0 = there was none. */
  epoch: count,
  /** Cluster id of the writer; absent = this cluster has never been one of two. */
  writer: (0, import_valibot2.optional)(text),
  /** It has executed all that its link has brought, and is connected. */
  isCurrent: (0, import_valibot2.optional)(flag),
  /** How far it is behind the writer; absent = not known. */
  lagMs: (0, import_valibot2.optional)(count),
  /** Transactions that have come, and are not executed yet. */
  backlog: (0, import_valibot2.optional)(count),
  /** Why it does not follow, in a sentence. */
  problem: (0, import_valibot2.optional)(text),
  /** For how long nothing has come by the link, as far as this leader has looked. */
  silentMs: (0, import_valibot2.optional)(count),
  /** It has all that the other had committed by then (RFC 3339); absent = this leader has not seen it. */
  hasUntil: (0, import_valibot2.optional)(text),
  /** The last time that one of the two took the writes by force, and from whom. */
  taken: (0, import_valibot2.optional)(fields({ epoch: count, former: text })),
  /** What it has given up when it returned, in a sentence. */
  givenUp: (0, import_valibot2.optional)(text),
  /** It follows by the archive; `until`: it has what was committed by then (RFC 3339), as far as is known. */
  archive: (0, import_valibot2.optional)(fields({ until: (0, import_valibot2.optional)(text) })),
  /** Of a writer: the cluster in another Kubernetes, or why nothing is known of it. */
  far: (0, import_valibot2.optional)(fields({ phase: (0, import_valibot2.optional)(text), asks: (0, import_valibot2.optional)(flag), problem: (0, import_valibot2.optional)(text) }))
});
var SITE_ANSWER = fields({
  status: SITE_STATUS,
  /** All that it has committed. */
  gtids,
  /** Of `await`, `take` and `note`: so many transactions are missing; 0 = none. */
  missing: count,
  /** What its binary logs no longer have. */
  purged: (0, import_valibot2.optional)(gtids),
  /** What it had as a follower, when it last took the writes by force. */
  base: (0, import_valibot2.optional)(gtids),
  /** Of `return`: what the writer has to note before this one follows, in this order. */
  toNote: (0, import_valibot2.optional)(listOf(gtids)),
  /** Of `return`: what only it has cannot be undone. */
  needsCopy: (0, import_valibot2.optional)(flag),
  /** Of `ask` and `cutOver`; `missing` is what it lacks of that. */
  outside: (0, import_valibot2.optional)(OUTSIDE_STATE),
  /** Of `far`: that cluster asks for the writes. */
  asks: (0, import_valibot2.optional)(flag)
});

// api/wire/intent.ts
var uuid2 = matching(/^[0-9a-f-]{36}$/i, "a UUID");
var WANTED_MEMBER = (0, import_valibot5.pipe)(
  fields({
    /** Instance name, e.g. "shop-0". */
    name,
    /** voter: acknowledges and votes. witness: votes, holds no data. learner: replicates, does neither. */
    role: oneOf("voter", "witness", "learner"),
    /** Of a learner: its pool, whose Service `<c>-<pool>` leads to it. */
    pool: (0, import_valibot2.optional)(name),
    /**
     * Of a learner: it applies what the primary committed this long ago; such a one is not in `<c>-replicas`.
     */
    delayMs: (0, import_valibot2.optional)(
      (0, import_valibot5.pipe)(
        count,
        (0, import_valibot5.transform)((ms) => ms || void 0)
      )
    )
  }),
  (0, import_valibot5.check)(
    ({ role, pool }) => role === "learner" || pool === void 0,
    "has a pool, which is for learners only"
  ),
  (0, import_valibot5.check)(
    ({ role, delayMs }) => role === "learner" || delayMs === void 0,
    "has a delayMs, which is for learners only"
  )
);
var namedTwice = (members2) => members2.find(({ name: one }, at) => members2.findIndex((other) => other.name === one) !== at)?.name;
var FENCED_INSTANCE = fields({
  name,
  /** Who asked for it, for people. */
  by: text,
  /** RFC 3339. */
  since: text
});
var PRINTED_LOGS = fields({
  slow: (0, import_valibot2.optional)(flag),
  /** Every statement. */
  general: (0, import_valibot2.optional)(flag),
  /** Of the general log: who came and went, and what changed more than rows. */
  audit: (0, import_valibot2.optional)(flag),
  /** Statements as they were sent. Absent = without their values. */
  values: (0, import_valibot2.optional)(flag),
  /** All that the pod prints is JSON. Absent = each line begins with the name of the program. */
  json: (0, import_valibot2.optional)(flag),
  /** MySQL's error log is not printed. */
  errorsOff: (0, import_valibot2.optional)(flag)
});
var TIMING = fields({
  heartbeatMs: count,
  /** Upper part of the election timeout's range; see agent/raft/timing.ts. */
  electionTimeoutMs: count
});
var INTENT = fields({
  /**
   * metadata.creationTimestamp of the MySQLCluster in ms: one made anew over kept volumes counts from 1
   * again.
   */
  epoch: count,
  /** metadata.generation of the MySQLCluster. */
  generation: count,
  /** UUID the controller made for this cluster; GTID source of the barriers. */
  clusterId: uuid2,
  /** Every instance the cluster is to have. At least one voter. */
  members: (0, import_valibot5.pipe)(
    listOf(WANTED_MEMBER),
    (0, import_valibot5.check)((members2) => members2.some(({ role }) => role === "voter"), "has no voter"),
    (0, import_valibot5.check)(
      (members2) => namedTwice(members2) === void 0,
      ({ input }) => `names ${namedTwice(input)} twice`
    )
  ),
  /** Cluster ids that this cluster had before a recovery after loss of the majority, oldest first. */
  formerClusterIds: listOf(uuid2),
  /** True once the controller has seen the cluster with a primary: never bootstrap it again. */
  initialised: flag,
  timing: TIMING,
  /** `spec.failover.auto`: false = elections only by TimeoutNow or command. */
  autoFailover: flag,
  /** `spec.failover.onDivergence: rebuild`; absent = false: a diverged replica waits for a person. */
  rebuildDiverged: (0, import_valibot2.optional)(flag),
  /** `spec.failover.catchUpDelay`; absent = as the leader finds that writers bear it. */
  catchUpDelayMs: (0, import_valibot2.optional)(count),
  /** `spec.failover.drainDelay`; absent = the agent's default. */
  drainDelayMs: (0, import_valibot2.optional)(count),
  /** `spec.bootstrap.restore`: nobody founds the cluster without the data of its backup. Absent = false. */
  restored: (0, import_valibot2.optional)(flag),
  /** `spec.stopped`: the leader closes its gate and gives up leadership, nobody stands. Absent = false. */
  stopped: (0, import_valibot2.optional)(flag),
  /** `spec.readOnly`: who leads from now on lets nobody write. Absent = false. */
  readOnly: (0, import_valibot2.optional)(flag),
  /**
   * `spec.failover.zones`, and where each instance is, by name; one that is not named is where nobody knows.
   * Absent = whoever votes acknowledges.
   */
  zones: (0, import_valibot2.optional)(fields({ rule: oneOf("preferred", "required"), of: mapOf(name) })),
  /**
   * `spec.topology: async`: commits wait for no replica. `waitMs`: `spec.failover.wait`. Absent = raft.
   */
  lossy: (0, import_valibot2.optional)(fields({ waitMs: count })),
  /** `spec.group.consistency`: what a read in the group may miss. Absent = MySQL's default. */
  consistency: (0, import_valibot2.optional)(oneOf("eventual", "beforeOnPrimaryFailover", "before", "after", "beforeAndAfter")),
  /**
   * `spec.group.multiPrimary`: every member takes writes, and `<c>-primary` leads to one or all of them.
   * Absent = one member alone takes them.
   */
  writers: (0, import_valibot2.optional)(oneOf("one", "all")),
  /**
   * What the cluster was last seen to hold: a group does not begin with less. Absent = nobody has seen it.
   */
  published: (0, import_valibot2.optional)(gtids),
  /** `spec.replicaOf`: another cluster whose data this one follows, or is about to. Absent = none. */
  site: (0, import_valibot2.optional)(FOLLOWED_SITE),
  /** `spec.rootAccess: remote`: root may log in from the network. Absent = false. */
  remoteRoot: (0, import_valibot2.optional)(flag),
  /**
   * When new master keys were last asked for (`MySQLOperation rotate`); absent = never, or the data are not
   * encrypted.
   */
  keyRotation: (0, import_valibot2.optional)(name),
  /** Whose mysqld is to be off while its pod runs; absent = nobody's. */
  fenced: (0, import_valibot2.optional)(listOf(FENCED_INSTANCE)),
  /**
   * A Service has IPv4 and IPv6, or not the family of the pods' own address: each has a slice for both.
   * Absent = false.
   */
  bothFamilies: (0, import_valibot2.optional)(flag),
  /** Absent = the error log alone, as text. */
  logs: (0, import_valibot2.optional)(PRINTED_LOGS),
  /** Replicas that lag by more are taken out of `<c>-replicas`. */
  maxLagMs: count,
  /** When the primary serves reads in `<c>-replicas` (`spec.services.replicas.usePrimary`). */
  usePrimary: oneOf("never", "fallback", "always"),
  /** `[mysqld]` options that MySQL takes online: name → value, already rendered (SET GLOBAL). */
  onlineConfig: mapOf(text)
});
var INTENT_ANSWER = fields({
  /** The generation the agent now holds. */
  generation: count
});

// api/wire/jobProgress.ts
var import_valibot6 = require("valibot");
var amount = (0, import_valibot6.custom)(
  (value) => Number.isFinite(value) && Number(value) >= 0,
  must("a number, 0 or more")
);
var JOB_PROGRESS = fields({
  phase: wordOf(),
  bytes: amount,
  totalBytes: amount,
  bytesPerSecond: amount,
  /** Where it is, as "table 3 of 17, shop.orders". */
  part: (0, import_valibot2.optional)(sentence(160))
});

// api/wire/link.ts
var LINK_QUESTION = (0, import_valibot2.variant)("about", [
  /** OUTSIDE_STATE; with `check` also whether that server is fit. */
  fields({ about: (0, import_valibot2.literal)("outside"), check: flag }),
  /** OUTSIDE_ROWS, in one session that lasts as long as the connection to the link. */
  fields({ about: (0, import_valibot2.literal)("rows"), statements: listOf(text) }),
  /** FEED */
  fields({ about: (0, import_valibot2.literal)("feed") }),
  /** FAR_PRIMARY, once it has executed these or the time is up. */
  fields({ about: (0, import_valibot2.literal)("far"), gtids, forMs: count })
]);
var OUTSIDE_ROWS = fields({ answers: listOf(listOf(mapOf(text))) });
var FEED = fields({
  /** The archive is read. Absent: the other's primary, or nothing. */
  archive: (0, import_valibot2.optional)(
    fields({
      /** All that was committed by then has been passed on (RFC 3339); absent = nobody knows yet. */
      until: (0, import_valibot2.optional)(text)
    })
  )
});
var FAR_PRIMARY = fields({
  gtids,
  purged: gtids,
  /** Of `porpoise.site`, read after these; none where it lets nobody read them. */
  rows: listOf(mapOf(text)),
  /** Its cluster's ids, while that asks for the writes. */
  asks: listOf(text),
  isReadOnly: flag
});

// api/wire/memberStatus.ts
var import_valibot7 = require("valibot");
var KEYRING_STATUS = fields({
  /** Short name of that key, the same on every member; absent = the keyring was not opened yet. */
  closedBy: (0, import_valibot2.optional)(text),
  /** The last request for new master keys that it has heard of; each is named by its time (RFC 3339). */
  asked: (0, import_valibot2.optional)(text),
  /** The one that was carried out last. */
  rotation: (0, import_valibot2.optional)(text),
  /** Why this member would not start again, though it runs. */
  problem: (0, import_valibot2.optional)(text)
});
var ONLINE_OPTIONS = fields({
  /** They are being set. */
  pending: (0, import_valibot2.optional)(flag),
  /** By option: why mysqld does not take the value now, in its own words. */
  refused: (0, import_valibot2.optional)(mapOf(text)),
  /**
   * Options that nobody asks for any more went back to their defaults (earlierReleases.ts).
   */
  takesBack: mark
});
var MEMBERSHIP_CHANGE = fields({
  kind: wordOf(),
  /** Member id. */
  member: text,
  stage: text,
  /** RFC 3339. */
  since: text,
  /** What the change waits for, in one clear sentence. */
  waitsFor: text
});
var PEER_STATUS = fields({
  memberId: text,
  name: text,
  role: wordOf(),
  /** Since its last answer in this term; undefined = it has not answered in this term. */
  answeredMsAgo: (0, import_valibot2.optional)(number),
  /** It replicates from this leader. */
  receiving: flag,
  lagMs: (0, import_valibot2.optional)(number)
});
var SECOND_ZONE = fields({
  /**
   * kept: each commit is held in two zones. begins: these members may still acknowledge. waits: writes wait
   * for one of these. suspended: they go on without them. impossible: no voter is known to be elsewhere.
   */
  is: wordOf(),
  /** Instance names. */
  members: listOf(text)
});
var FAILOVER_RECORD = fields({
  at: text,
  term: number,
  from: (0, import_valibot2.optional)(text),
  to: text,
  reason: wordOf(),
  /** Milliseconds from the start of the election to open for writes, by phase. */
  phasesMs: mapOf(number)
});
var MEMBER_STATUS = fields({
  /** Instance name, e.g. "shop-0". */
  name: text,
  memberId: text,
  agentVersion: (0, import_valibot2.optional)(text),
  /** Of the intent held; 0 = none yet. */
  generation: number,
  /** Of the intent held; absent before there is one. */
  epoch: (0, import_valibot2.optional)(number),
  /** Whether the intent held lets nobody lead. 23bafbb does not say. */
  closed: (0, import_valibot2.optional)(flag),
  /** The cluster that the volume belongs to; absent = to none yet. */
  clusterId: (0, import_valibot2.optional)(text),
  /** Ids that cluster had before recoveries from the loss of a majority, oldest first; absent = none. */
  formerClusterIds: (0, import_valibot2.optional)(listOf(text)),
  /** What a later release may call otherwise is unknown here. */
  role: (0, import_valibot7.fallback)(oneOf("primary", "replica", "learner", "witness", "unknown"), "unknown"),
  term: number,
  /** Member id of the leader this member knows in its term. */
  leader: (0, import_valibot2.optional)(text),
  configuration: (0, import_valibot2.optional)(
    fields({
      term: number,
      version: number,
      voters: listOf(text),
      /** Voters that hold no data. */
      witnesses: listOf(text),
      k: number
    })
  ),
  /** On the leader: the change of the configuration that is under way. */
  membership: (0, import_valibot2.optional)(MEMBERSHIP_CHANGE),
  /**
   * On the leader: why the configuration is not yet what the intent wants, in one sentence; absent = it is.
   */
  waitsFor: (0, import_valibot2.optional)(text),
  /** On the leader, where `failover.zones` asks for it. Agents of before do not say. */
  secondZone: (0, import_valibot2.optional)(SECOND_ZONE),
  /** On the leader: commits wait for no replica. Agents of before do not say. */
  lossy: (0, import_valibot2.optional)(flag),
  /** In a group of Group Replication. */
  group: (0, import_valibot2.optional)(
    fields({
      /** Instances that take writes, as this member hears of them. */
      writers: listOf(text),
      /** Commits that wait here to be certified. */
      certifying: number,
      /** Commits that were refused for another one's sake since it joined. */
      conflicts: number
    })
  ),
  /** On the leader: everyone it talks to, whether they answer or not. */
  peers: (0, import_valibot2.optional)(listOf(PEER_STATUS)),
  /** True when the member serves: the primary open for writes under its lease, a replica that follows. */
  ready: flag,
  /** What the member is doing or waiting for, in one clear sentence. */
  phase: text,
  /** What keeps it from serving, in MySQL's words; absent = nothing that MySQL has said. */
  cause: (0, import_valibot2.optional)(text),
  /**
   * On the leader: why the primary's Service does not lead to it, in the API server's words; absent = it
   * does, or is about to.
   */
  unpublished: (0, import_valibot2.optional)(text),
  /** Its connections are used up, in words for people; absent = there is room. */
  crowd: (0, import_valibot2.optional)(text),
  mysqld: wordOf(),
  mysqlVersion: (0, import_valibot2.optional)(text),
  /**
   * Port at which its mysqld lets other members in, and the one by which it replicates. 23bafbb does
   * not say.
   */
  ports: (0, import_valibot2.optional)(fields({ members: number, source: (0, import_valibot2.optional)(number) })),
  /**
   * Digests (inForce.ts) of what its agent, its mysqld, and the members' entrance of that have taken up of
   * their Secrets. 23bafbb does not say.
   */
  certificates: (0, import_valibot2.optional)(fields({ agent: text, mysqld: (0, import_valibot2.optional)(text), entrance: (0, import_valibot2.optional)(text) })),
  serverUuid: (0, import_valibot2.optional)(text),
  executed: (0, import_valibot2.optional)(text),
  received: (0, import_valibot2.optional)(text),
  /** What its binary logs no longer have. 23bafbb does not say. */
  purged: (0, import_valibot2.optional)(text),
  /** It was primary, and its mysqld stays down until it hears from the others: nobody knows what it holds. */
  waitsForOthers: mark,
  /** Replication delay; undefined on a primary or when unknown. */
  lagMs: (0, import_valibot2.optional)(number),
  /**
   * Why it is behind, and who can end that, as the end of a sentence that begins with its name; absent =
   * nobody knows, or it is not.
   */
  lagsFor: (0, import_valibot2.optional)(text),
  /**
   * On a primary that is well: since when (RFC 3339) all writers wait, and for whom; absent = they do not.
   */
  writesBlocked: (0, import_valibot2.optional)(fields({ since: text, by: text })),
  /** GTIDs that make this member diverged; empty when it is not. */
  errant: text,
  quorum: (0, import_valibot2.optional)(fields({ voters: number, needed: number, alive: number })),
  lastFailover: (0, import_valibot2.optional)(FAILOVER_RECORD),
  /** The last tail this member discarded. */
  discarded: (0, import_valibot2.optional)(fields({ at: text, gtids: text, how: wordOf(), file: (0, import_valibot2.optional)(text) })),
  /**
   * Free and total bytes of the data volume's file system; what the member's own files take of it, at most;
   * and of these the data from before a restore that is not concluded.
   */
  disk: (0, import_valibot2.optional)(
    fields({ freeBytes: number, totalBytes: number, ownBytes: (0, import_valibot2.optional)(number), formerBytes: (0, import_valibot2.optional)(number) })
  ),
  /** The last end of its mysqld that nobody had asked for, with its last errors. Released versions do not say. */
  lastEnd: (0, import_valibot2.optional)(fields({ at: text, how: text, errors: listOf(text) })),
  pid: (0, import_valibot2.optional)(fields({ mysqld: (0, import_valibot2.optional)(number), agent: number })),
  rssBytes: (0, import_valibot2.optional)(fields({ agent: number, supervisor: (0, import_valibot2.optional)(number) })),
  /** Memory that its mysqld has for itself. Releases before do not say. */
  mysqldBytes: (0, import_valibot2.optional)(number),
  /** Of its buffer pool, what is not on disk yet: a stop has to write it. Released versions do not say. */
  dirtyBytes: (0, import_valibot2.optional)(number),
  /** Of a delayed learner: how far behind it is to apply, ms. */
  delayMs: (0, import_valibot2.optional)(number),
  /** How mysqld took the options that go online; absent = it was not asked yet. */
  options: (0, import_valibot2.optional)(ONLINE_OPTIONS),
  /**
   * On the primary: "app/database", a key of a Secret and a name in it of which nothing is made; absent =
   * there is none.
   */
  reservedNames: (0, import_valibot2.optional)(listOf(text)),
  /** On the primary: the accounts of the Secrets are still to be made, or looked at. */
  accountsDue: mark,
  /**
   * On the primary: root is to log in from the network, and an account that somebody else has made is in the
   * place of the one for that. Absent = it is not.
   */
  isRootTaken: mark,
  /**
   * On the primary: whether clients may not write, by the intent's word when it took over. Absent on agents
   * that do not know the word.
   */
  refusesWrites: (0, import_valibot2.optional)(flag),
  /** On the leader of one of two clusters with the same data (site.ts). Released agents do not say. */
  site: (0, import_valibot2.optional)(SITE_STATUS),
  /** Of an encrypted member. */
  keyring: (0, import_valibot2.optional)(KEYRING_STATUS),
  /** It knows accounts again by digests of scrypt (earlierReleases.ts). */
  readsScrypt: mark,
  /** It stops its mysqld, and leaves it off, when the intent says so. Agents of released versions do not. */
  fences: mark,
  /** Its mysqld is off for that reason. */
  fenced: (0, import_valibot2.optional)(fields({ by: text, since: text })),
  /** The agent's bundle that runs, by its SHA-256 in hex, and why the last one that was sent does not. */
  bundle: (0, import_valibot2.optional)(fields({ sha256: text, refused: (0, import_valibot2.optional)(text) }))
});

// api/wire/passwords.ts
var isHash = (value) => typeof value === "string" && /^\$A\$005\$[./A-Za-z0-9]{63}$/.test(value);
var HASHES_MAX = 2;
var hashes = (least) => secret(
  (value) => Array.isArray(value) && value.length >= least && value.length <= HASHES_MAX && value.every(isHash),
  `${least} to ${HASHES_MAX} hashes of passwords`
);
var TOLD_PASSWORDS = fields({
  clusterId: name,
  /** By hash, as in WantedUser. */
  passwords: secret(
    (value) => typeof value === "object" && value !== null && Object.entries(value).every(([hash, password]) => isHash(hash) && typeof password === "string"),
    "passwords by their hashes"
  )
});
var PASSWORDS_ANSWER = fields({
  /** Names the agent's process, which forgets all when it ends. */
  since: text,
  known: count
});

// api/wire/publish.ts
var ENDPOINTS_MAX = 100;
var FORMER_MAX = 100;
var PUBLISHED_ENDPOINT = fields({ instance: name, pod: name, ip: name, node: (0, import_valibot2.optional)(text) });
var PUBLISH_REQUEST = fields({
  /**
   * "primary", "replicas", or the name of a pool of read replicas; with ".second" its slice for the other
   * family.
   */
  service: matching(/^[a-z][-a-z0-9]{0,14}(\.second)?$/, "primary, replicas or a pool"),
  term: positive,
  leader: name,
  endpoints: shortListOf(PUBLISHED_ENDPOINT, ENDPOINTS_MAX),
  /**
   * Terms of one cluster say nothing about another's: after the recovery of a lost majority there are two.
   */
  clusterId: (0, import_valibot2.optional)(text),
  /** Ids this cluster had before: what stands there under one of them has ended. */
  formerClusterIds: (0, import_valibot2.optional)(shortListOf(text, FORMER_MAX))
});

// api/wire/recovery.ts
var RECOVER_REQUEST = (0, import_valibot2.variant)(
  "step",
  [
    /** What would be done, what may be lost. Changes nothing. */
    fields({ step: (0, import_valibot2.literal)("plan") }),
    /** This member alone becomes a new cluster, which the others join by being rebuilt. */
    fields({
      step: (0, import_valibot2.literal)("execute"),
      token: secret((value) => typeof value === "string" && value !== "", "the token of the plan"),
      acceptDataLoss: (0, import_valibot2.literal)(true, must("true: the plan says what may be lost"))
    })
  ],
  must("plan or execute")
);
var RECOVER_PLAN = fields({
  /** Names this plan in the second step; good for RECOVER_PLAN_MS and only while what it shows stays so. */
  token: text,
  /** The cluster id that the new cluster will have. */
  clusterId: text,
  term: number,
  /** The highest barrier in what this member holds. */
  lastTerm: number,
  /** GTIDs. */
  received: text,
  /** Member ids of the voters that answer, and of those that do not; this member itself is in the first. */
  reachable: listOf(text),
  missing: listOf(text),
  /** Names what may be lost, in one sentence. */
  mayBeLost: text
});
var RECOVERED = fields({ clusterId: text });
var RECOVER_PLAN_MS = 10 * 6e4;

// api/wire/renewal.ts
var RENEW_ANSWER = fields({
  /** Hex SHA-256 of the bundle that is now in place. */
  sha256: text,
  /** False: it is the one that runs already; nothing was done. */
  restarts: flag,
  /** Instance that leadership was handed to first; absent = this member did not lead. */
  transferredTo: (0, import_valibot2.optional)(text)
});

// api/wire/restore.ts
var dataBeside = oneOf("prepared", "former");
var RESTORE_SWAP = fields({
  step: (0, import_valibot2.literal)("swap"),
  take: dataBeside,
  /** They are those of the cluster that this one follows, and keep its accounts. */
  follows: (0, import_valibot2.optional)(flag),
  clusterId: matching(/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/, "a UUID")
});
var RESTORE_DISCARD = fields({ step: (0, import_valibot2.literal)("discard"), what: dataBeside });
var RESTORE_REQUEST = (0, import_valibot2.variant)("step", [RESTORE_SWAP, RESTORE_DISCARD], must("swap or discard"));
var RESTORE_ANSWER = fields({
  /** false while the agent ends for it; its status then tells the new cluster's id. */
  done: flag,
  /**
   * Of an exchange: the other data get the accounts that there are now (earlierReleases.ts).
   */
  keepsAccounts: mark
});

// api/wire/route.ts
var MEMBERS_MAX = 100;
var FORMER_MAX2 = 100;
var PLACE = fields({ instance: name, ip: name });
var ROUTE = fields({
  /** Changes with anything below. */
  tag: text,
  instance: name,
  /** "" until the member belongs to a cluster. */
  clusterId: text,
  /** Ids that cluster had before: what was said under one of them is over. */
  formerClusterIds: shortListOf(text, FORMER_MAX2),
  /** 0 until the first election. */
  term: count,
  /** Its mysqld takes writes, and will for the time of its lease. */
  leads: flag,
  /** Its mysqld may be read. */
  serves: flag,
  /** Of its pod. */
  ip: text,
  /** Only while it leads: whom `<c>-replicas` leads to. Absent = it has not decided yet. */
  readers: (0, import_valibot2.optional)(shortListOf(PLACE, MEMBERS_MAX)),
  /** Where the other agents are, as far as it knows. */
  others: listOf(name)
});

// api/wire/statements.ts
var STATEMENT_COST = fields({
  /** MySQL's name for it: DIGEST in performance_schema. */
  digest: text,
  /** Where it ran; absent = no database was chosen. */
  database: (0, import_valibot2.optional)(text),
  /** Without values, cut at 1,000 characters. */
  text,
  count: number,
  seconds: number,
  /** Of a single one, since mysqld started. */
  longestSeconds: number,
  rowsExamined: number,
  rowsSent: number,
  errors: number
});
var STATEMENTS = fields({
  /** RFC 3339: from when on it was counted, an hour ago at most. */
  since: text,
  /** What all statements took, also those that are not listed. */
  seconds: number,
  /** The most expensive ones, by time, rows or errors. */
  statements: listOf(STATEMENT_COST),
  /** MySQL runs without performance_schema: nothing is counted. */
  isOff: (0, import_valibot2.optional)(flag)
});
var STATEMENT_EXAMPLE = fields({
  /** The slowest one that MySQL remembers; absent = it has forgotten it. */
  example: (0, import_valibot2.optional)(text),
  plan: (0, import_valibot2.optional)(text),
  /** Why there is no plan. */
  noPlan: (0, import_valibot2.optional)(text)
});

// api/wire/transfer.ts
var import_valibot8 = require("valibot");
var REASON_MAX = 200;
var TRANSFER = fields({
  /** Instance name; undefined = the best one. */
  to: (0, import_valibot2.optional)(text),
  reason: (0, import_valibot8.pipe)(
    name,
    (0, import_valibot8.transform)((reason) => reason.slice(0, REASON_MAX))
  ),
  /**
   * Not while long transactions or a backup's locks would be lost by it, for a minute at most. Absent = at
   * once.
   */
  spare: (0, import_valibot2.optional)(flag)
});
var TRANSFER_ANSWER = (0, import_valibot2.variant)(
  "accepted",
  [
    fields({
      accepted: (0, import_valibot2.literal)(true),
      term: number,
      /** Long transactions and locks that are cut off, in words; absent = none. */
      loses: (0, import_valibot2.optional)(text)
    }),
    fields({
      accepted: (0, import_valibot2.literal)(false),
      reason: text,
      /** It is to be asked again: `reason` is what it waits for. */
      waits: mark
    })
  ],
  must("true or false")
);

// api/wire/upgradeCheck.ts
var GONE_ANSWER = fields({
  /** A phrase each, with who uses it and what to do; none = nothing is gone. */
  gone: listOf(text)
});

// api/wire/users.ts
var import_valibot9 = require("valibot");
var WANTED_LOGIN = fields({
  /** "Secret shop-app" */
  owner: name,
  /** In MySQL. */
  name,
  /** As of a user. */
  hashes: hashes(1)
});
var PASSWORD_POLICY = fields({
  minLength: (0, import_valibot2.optional)(count),
  history: (0, import_valibot2.optional)(count),
  reuseDays: (0, import_valibot2.optional)(count),
  lifetimeDays: (0, import_valibot2.optional)(count),
  failedLogins: (0, import_valibot2.optional)(count),
  lockDays: (0, import_valibot2.optional)(count)
});
var OWNED_OBJECT = {
  /** "namespace/name" of the object; noted in MySQL beside what it made. */
  owner: name,
  /** In MySQL. */
  name,
  /** false = to be dropped, where this owner made it. */
  present: flag,
  /** Whether it takes over what is there already. */
  adopt: flag
};
var preset = oneOf("readOnly", "readWrite", "owner", "monitor", "cdc", "admin");
var WANTED_GRANT = fields({
  /** shop.*, shop.orders, *.* */
  scope: matching(/^[^.]+\.[^.]+$/, "as shop.* or shop.orders"),
  privileges: (0, import_valibot2.optional)(listOf(matching(/^[A-Za-z][A-Za-z_ ]*$/, "the name of a privilege"))),
  preset: (0, import_valibot2.optional)(preset),
  grantOption: (0, import_valibot2.optional)(flag)
});
var ACCOUNT_LIMITS = fields({
  connections: count,
  queriesPerHour: count,
  updatesPerHour: count,
  connectionsPerHour: count
});
var WANTED_USER = (0, import_valibot9.pipe)(
  fields({
    ...OWNED_OBJECT,
    hosts: (0, import_valibot9.pipe)(
      listOf(name),
      (0, import_valibot9.check)((hosts) => hosts.length > 0, "names no host")
    ),
    /** Hashes as MySQL stores them: of the password, and of a second one that works as well. */
    hashes: hashes(0),
    require: oneOf("none", "ssl", "x509"),
    /**
     * With x509: the one client certificate that opens the account, "/CN=…"; absent = any of the cluster's
     * CA.
     */
    subject: (0, import_valibot2.optional)(matching(/^\/CN=[A-Za-z0-9_.$-]+$/, "as /CN=name")),
    /** Nobody replaces its password in time: the policy's lifetime applies to it. */
    expires: mark,
    grants: listOf(WANTED_GRANT),
    /** Names of roles, all of host %. */
    roles: listOf(name),
    limits: ACCOUNT_LIMITS,
    locked: flag
  }),
  (0, import_valibot9.check)(
    ({ present, hashes: known }) => !present || known.length > 0,
    ({ input }) => `(${input.owner}) has no password`
  )
);
var WANTED_DATABASE = fields({
  ...OWNED_OBJECT,
  /** Absent = the server's default, or as it is. */
  charset: (0, import_valibot2.optional)(name),
  collation: (0, import_valibot2.optional)(name),
  /** New tables are encrypted; absent = as the server has it. */
  encrypted: (0, import_valibot2.optional)(flag),
  readOnly: flag
});
var WANTED_ACCOUNTS = fields({
  clusterId: name,
  /** Names this document; the report says which one is carried out. */
  revision: name,
  users: listOf(WANTED_USER),
  databases: listOf(WANTED_DATABASE),
  /** Absent = none. */
  policy: (0, import_valibot2.optional)(PASSWORD_POLICY),
  logins: (0, import_valibot2.optional)(listOf(WANTED_LOGIN))
});

// api/wire/verification.ts
var VERIFY_REQUEST = fields({
  /** Another one begins anew. */
  id: name,
  /** Absent = all. */
  databases: (0, import_valibot2.optional)(listOf(name)),
  /** The leader is compared with the server outside that it follows, not with the members. */
  outside: (0, import_valibot2.optional)(flag)
});
var FINDING = fields({
  /** "app.orders" */
  table: text,
  /** Which part of it, in words that show no text of a row. */
  part: text,
  /** What is wrong there, as the end of a sentence. */
  what: text
});
var VERIFY_REPORT = fields({
  /** Instances whose data are compared, the leader first. */
  instances: listOf(text),
  tables: count,
  tablesDone: count,
  rows: count,
  /** The table that it is at. */
  at: (0, import_valibot2.optional)(text),
  different: listOf(FINDING),
  /** What could not be compared. */
  skipped: listOf(FINDING),
  done: flag,
  /** Why it ended before it was done. */
  failure: (0, import_valibot2.optional)(text)
});
var CHECKSUM_REQUEST = fields({
  database: name,
  table: name,
  /** Values of the primary key: behind this row … up to and with that one; absent = no end there. */
  after: (0, import_valibot2.optional)(listOf(text)),
  upTo: (0, import_valibot2.optional)(listOf(text)),
  /** Only once it has executed these. */
  gtids,
  /** It waits no longer for them. */
  waitMs: count
});
var CHECKSUM_ANSWER = fields({
  /** It has not executed the set in time. */
  late: (0, import_valibot2.optional)(flag),
  /** Columns and key, as a digest; absent = there is no such table. */
  shape: (0, import_valibot2.optional)(text),
  rows: (0, import_valibot2.optional)(text),
  sum: (0, import_valibot2.optional)(text)
});

// api/wire/raft.ts
var import_valibot10 = require("valibot");
var ID_MAX = 128;
var memberId = (0, import_valibot10.custom)(
  (value) => typeof value === "string" && value !== "" && value.length <= ID_MAX,
  must("a member id")
);
var members = shortListOf(memberId, 1e3);
var CONFIGURATION = fields({
  term: count,
  version: count,
  voters: members,
  /** Voters that hold no data (I6: they never acknowledge). */
  witnesses: members,
  /** Acknowledgements a commit waits for. */
  k: count,
  /** Commits wait for nobody (`topology: async`). Absent = false. */
  lossy: (0, import_valibot2.optional)(flag)
});
var LOG_SUMMARY = fields({
  /** The highest barrier in `received`. */
  lastTerm: count,
  received: gtids
});
var HEALTH = fields({
  /** Reads may be served: mysqld runs, follows, is open for connections. */
  serving: flag,
  /** Infinity = unknown: JSON.stringify makes it null. */
  lagMs: (0, import_valibot10.pipe)(
    (0, import_valibot10.custom)((value) => value === null || Number.isFinite(value), must("a number, or null")),
    (0, import_valibot10.transform)((ms) => ms ?? Infinity)
  ),
  address: text
});
var TURN = fields({
  to: memberId,
  members,
  /** They do: now the successor is to lead the primary's Service to itself. */
  isDue: (0, import_valibot2.optional)(flag)
});
var ENVELOPE = { clusterId: text, from: memberId };
var CANDIDACY = {
  ...ENVELOPE,
  /** The term asked for (in a pre-vote: not entered yet). */
  term: count,
  standing: LOG_SUMMARY,
  configTerm: count,
  configVersion: count,
  /** The last term the candidate won, for voters that abstain. */
  won: count,
  /** Why it stands for election, for people. */
  cause: wordOf(),
  /** The leader's term when that leader asked for this candidacy (TimeoutNow); 0 otherwise. */
  transfer: count
};
var RAFT_MESSAGES = {
  /** Sent by a member without a configuration to everyone the intent names. */
  hello: fields({
    type: (0, import_valibot2.literal)("hello"),
    ...ENVELOPE,
    /** Its mysqld runs on fresh data: no GTID was ever executed or received. */
    empty: flag,
    /** A witness's process. */
    dataless: flag
  }),
  /** The first configuration; taken only by a member without one. */
  bootstrap: fields({ type: (0, import_valibot2.literal)("bootstrap"), ...ENVELOPE, config: CONFIGURATION }),
  preVote: fields({ type: (0, import_valibot2.literal)("preVote"), ...CANDIDACY }),
  vote: fields({ type: (0, import_valibot2.literal)("vote"), ...CANDIDACY }),
  preVoteReply: fields({
    type: (0, import_valibot2.literal)("preVoteReply"),
    ...ENVELOPE,
    /** The voter's own term. */
    term: count,
    /** The term that was asked for. */
    askedTerm: count,
    granted: flag,
    /**
     * The voter's configuration where the candidate's is older. Without it one loss could end all elections:
     * the member with the newer set lacks the stamp of a leader that died early, and the one with the stamp
     * lacks the set.
     */
    config: (0, import_valibot2.optional)(CONFIGURATION)
  }),
  voteReply: fields({ type: (0, import_valibot2.literal)("voteReply"), ...ENVELOPE, term: count, granted: flag }),
  heartbeat: fields({
    type: (0, import_valibot2.literal)("heartbeat"),
    ...ENVELOPE,
    term: count,
    /** Number of the round; echoed by the answer. The lease counts from the round's sending. */
    round: count,
    config: CONFIGURATION,
    /** Whether semi-sync is on: for this an abstainer waits before it re-points. */
    receivable: flag,
    open: flag,
    /**
     * A marker, or in a hand-over the whole set, that the leader waits for: a follower that does not know
     * whether it holds it looks, and answers at once.
     */
    marker: (0, import_valibot2.optional)(gtids),
    /** The set the leader was elected with. */
    electedSet: gtids,
    serverUuid: text,
    /**
     * Empty for a member that has them already (serverUuids.ts). Without a limit: each cut and each clone
     * adds one forever, and a cluster that refuses its own heartbeats has no leader.
     */
    knownUuids: listOf(text),
    /** The donor for a member that must be cloned: a healthy follower, else the leader. */
    donor: memberId,
    /**
     * Addresses of the members that answered lately, as they gave them. Followers do not talk to each other
     * until one stands for election, and DNS may learn the new address of a restarted pod half a minute late.
     */
    addresses: mapOf(text),
    /** Without this leader, too few members would be left to elect another. */
    needed: flag,
    /** Voters with data that are not to acknowledge to it (agent/raft/zones.ts); absent = none. */
    silent: (0, import_valibot2.optional)(members),
    /** What the leader held a moment ago: a member that has executed it has caught up. */
    held: (0, import_valibot2.optional)(text),
    turn: (0, import_valibot2.optional)(TURN)
  }),
  heartbeatReply: fields({
    type: (0, import_valibot2.literal)("heartbeatReply"),
    ...ENVELOPE,
    /** The follower's term: higher than the leader's = step down. */
    term: count,
    round: count,
    /** The term whose leader the follower's receiver is connected to; 0 = none. */
    receiving: count,
    /** It has done what `turn` asks: it receives from this member, or is this one and has the Service. */
    via: (0, import_valibot2.optional)(memberId),
    abstain: flag,
    /** Last received set the follower saw (a hint for transfers, never for safety). */
    received: gtids,
    /** Without a limit, as knownUuids. */
    serverUuids: listOf(text),
    /** The configuration on the follower's disk; 0, 0 = none. */
    configTerm: count,
    configVersion: count,
    /** A witness's process. */
    dataless: flag,
    /** A receiver of its mysqld runs with semi-sync on, or may. */
    acknowledging: flag,
    /** For so long after the heartbeat it votes for no other. */
    patienceMs: number,
    /**
     * An election now could count on its vote: it is not ending, and mysqld runs, so it knows what it holds.
     */
    canVote: flag,
    /** For the replicas' slice; never for safety. */
    health: HEALTH
  }),
  timeoutNow: fields({
    type: (0, import_valibot2.literal)("timeoutNow"),
    ...ENVELOPE,
    term: count,
    cause: wordOf(),
    /** The sender has voted for the receiver in the next term, if that holds these. Absent = it has not. */
    votedIf: (0, import_valibot2.optional)(gtids)
  }),
  /** A follower that abstains asks the leader for a marker. */
  markerRequest: fields({
    type: (0, import_valibot2.literal)("markerRequest"),
    ...ENVELOPE,
    term: count,
    /** When, by the follower's clock; the answer has it again. */
    asked: number
  }),
  markerReply: fields({
    type: (0, import_valibot2.literal)("markerReply"),
    ...ENVELOPE,
    term: count,
    /** The marker's GTID: a member that holds it holds all that was in the leader's binary log before it. */
    marker: gtids,
    /** Of the request. */
    asked: number
  })
};
// Annotate the CommonJS export names for ESM import in node:
0 && (module.exports = {
  ACCOUNTS_REPORT,
  ARCHIVE_STATE,
  CHECKSUM_ANSWER,
  CHECKSUM_REQUEST,
  DEPOSED,
  FAR_PRIMARY,
  FEED,
  FOLLOWED_SITE,
  GONE_ANSWER,
  GROUP_ACCOUNT,
  INTENT,
  INTENT_ANSWER,
  JOB_PROGRESS,
  LINK_QUESTION,
  MEMBER_STATUS,
  OUTSIDE_ROWS,
  OUTSIDE_STATE,
  PASSWORDS_ANSWER,
  PUBLISH_REQUEST,
  RAFT_MESSAGES,
  RECOVERED,
  RECOVER_PLAN,
  RECOVER_REQUEST,
  RENEW_ANSWER,
  RESTORE_ANSWER,
  RESTORE_REQUEST,
  ROUTE,
  SITE_ANSWER,
  SITE_REQUEST,
  SITE_STATUS,
  STATEMENTS,
  STATEMENT_EXAMPLE,
  TOLD_PASSWORDS,
  TRANSFER,
  TRANSFER_ANSWER,
  VERIFY_REPORT,
  VERIFY_REQUEST,
  WANTED_ACCOUNTS,
  messageIn
});
