/**
 * A password that ends in a newline, as `echo` and `--from-file` produce, must work however the Secret is
 * read.
 */
import { afterAll, beforeAll, expect, test } from "vitest";
import { MysqldLab, LAB_SECRETS, type LabMember } from "../../../kit/lab/mysqldLab";
import { waitUntil } from "../../../kit/waits";
import { promoteAlone } from "../../../kit/lab/firstTerm";

let lab: MysqldLab;
let leader: LabMember;

beforeAll(async () => {
  lab = await MysqldLab.open();
  leader = await lab.memberWithData(1, { limits: { secretPollMs: 200, secretPropagationMs: 0 } });
  await leader.startMysqld(0);
  await promoteAlone(leader, 1);
  await waitUntil("the first accounts", () => countAccountUpdates() === 2);
}, 300_000);
afterAll(() => lab.close());

/** Counts how often the application or root account has been created or updated. */
const countAccountUpdates = (): number =>
  leader.logLines.filter((line) => /^provisioned the account .*(app|root):/.test(line)).length;

/** Lists the passwords with which the application and root can log in. */
async function listWorkingLogins(...passwords: string[]): Promise<string[]> {
  const found: string[] = [];
  for (const { username } of [LAB_SECRETS.app, LAB_SECRETS.root])
    for (const password of passwords)
      if (await leader.canLogIn({ username, password }, true))
        found.push(`${username} ${JSON.stringify(password)}`);
  return found;
}

async function setPasswords(password: string): Promise<void> {
  const before = countAccountUpdates();
  const own = { app: { ...LAB_SECRETS.app, password }, root: { ...LAB_SECRETS.root, password } };
  leader.setSecrets({ ...LAB_SECRETS, ...own });
  await waitUntil("both accounts", () => countAccountUpdates() >= before + 2);
}

test("a password with a trailing newline works both with and without it", async () => {
  await setPasswords("secret1");
  expect(await listWorkingLogins("secret1", "secret1\n")).toEqual(['app "secret1"', 'root "secret1"']);
  await setPasswords("secret1\n");
  const both = ['app "secret1"', 'app "secret1\\n"', 'root "secret1"', 'root "secret1\\n"'];
  expect(await listWorkingLogins("secret1", "secret1\n")).toEqual(both);
});

test("changing a password invalidates both forms of the previous one", async () => {
  await setPasswords("secret2\n");
  expect(await listWorkingLogins("secret1", "secret1\n", "secret2\n")).toEqual([
    'app "secret2\\n"',
    'root "secret2\\n"',
  ]);
  await setPasswords("secret3");
  expect(await listWorkingLogins("secret2", "secret2\n", "secret3")).toEqual([
    'app "secret3"',
    'root "secret3"',
  ]);
});
