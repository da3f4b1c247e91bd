/*
 * The rules for an encrypted cluster's files that no MySQL option can express (ADR 16). mysqld preloads this
 * library, whose functions replace those of libc. Paths are relative to mysqld's working directory, which is its
 * data directory.
 *
 * - Binary log caches, which MySQL encrypts, go to the data volume. All other temporary files stay in `tmpdir`,
 *   which is in memory. mysqld aborts if a commit cannot write its cache, so a sort must not be able to take its space.
 * - Clients cannot create a tablespace in the `mysql` database, where MySQL would not encrypt it.
 */
#include <stdarg.h>

/* These values are the same on x86-64 and arm64. O_UNNAMED is the bit that distinguishes O_TMPFILE. */
enum { AT_FDCWD = -100, O_CREAT = 0100, O_UNNAMED = 020000000, O_CLOEXEC = 02000000, EACCES = 13, EOPNOTSUPP = 95 };

/* These come from the libc that mysqld has loaded. */
extern int openat64(int directory, const char *path, int flags, ...);
extern int mkostemp64(char *pattern, int flags);
extern int fnmatch(const char *pattern, const char *text, int flags);
extern int unlink(const char *path);
extern int *__errno_location(void);

/*
 * mysqld's `read_only`. It is on during an upgrade, replication and the encryption of existing tables. Group Replication
 * turns it off for a clone, which the pattern below spares because a clone's paths do not start with "./".
 */
extern const volatile char opt_readonly __attribute__((weak));

static int matches(const char *pattern, const char *path) { return fnmatch(pattern, path, 0) == 0; }

static int fail(int error) {
  *__errno_location() = error;
  return -1;
}

int open64(const char *path, int flags, ...) {
  /* mysqld then calls mkstemp64, with a name that shows the purpose of the file. */
  if (flags & O_UNNAMED) return fail(EOPNOTSUPP);
  if (!(flags & O_CREAT)) return openat64(AT_FDCWD, path, flags);
  if (&opt_readonly && !opt_readonly && matches("./mysql/*.ibd", path)) return fail(EACCES);
  va_list rest;
  va_start(rest, flags);
  const unsigned mode = va_arg(rest, unsigned);
  va_end(rest);
  return openat64(AT_FDCWD, path, flags, mode);
}

int mkstemp64(char *pattern) {
  if (!matches("*/MLXXXXXX", pattern)) return mkostemp64(pattern, O_CLOEXEC);
  /* This is the directory of getMysqldTmpdir. mysqld ignores that it cannot delete the name that it asked for. */
  char onVolume[] = "../tmp/MLXXXXXX";
  const int file = mkostemp64(onVolume, O_CLOEXEC);
  if (file >= 0) unlink(onVolume);
  return file;
}
