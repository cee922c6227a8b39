// Preloaded into every run of the program under test. A run that looks up a real name, or connects to anything but 127.0.0.1,
// aborts before it sends a packet: no test can fall back to a cloud's endpoint or metadata address. Names below .test are
// 127.0.0.1. The variables FAIL_LINK, FAIL_RENAME, FAIL_FSYNC, FAIL_FOLDER_FSYNC and FAIL_CLOSE hold an errno for these calls on a volume.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <dlfcn.h>
#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define REAL(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

// A static program would ignore this library.
__attribute__((constructor)) static void prove_loaded(void) {
	if (getenv("PROVE_CONFINED")) _exit(42);
}

static void escaped(const char *to) {
	fprintf(stderr, "the test leaves 127.0.0.1 for %s\n", to);
	_exit(99);
}

int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints, struct addrinfo **found) {
	const char *end = name ? strrchr(name, '.') : NULL;
	if (name && strcmp(name, "localhost") && strcmp(name, "127.0.0.1") && !(end && !strcmp(end, ".test"))) escaped(name);
	return REAL(getaddrinfo)("127.0.0.1", service, hints, found);
}

int connect(int socket, __CONST_SOCKADDR_ARG to, socklen_t length) {
	const struct sockaddr_in *address = to.__sockaddr_in__;
	if (address->sin_family != AF_INET) escaped("an address that is not IPv4");
	if (address->sin_addr.s_addr != htonl(INADDR_LOOPBACK)) escaped(inet_ntoa(address->sin_addr));
	return REAL(connect)(socket, to, length);
}

static int fails(const char *variable) {
	const char *number = getenv(variable);
	if (number) errno = atoi(number);
	return number != NULL;
}

int linkat(int from_folder, const char *from, int to_folder, const char *to, int flags) {
	return fails("FAIL_LINK") ? -1 : REAL(linkat)(from_folder, from, to_folder, to, flags);
}

int rename(const char *from, const char *to) {
	return fails("FAIL_RENAME") ? -1 : REAL(rename)(from, to);
}

int fsync(int file) {
	struct stat status;
	int is_folder = !fstat(file, &status) && S_ISDIR(status.st_mode);
	return fails(is_folder ? "FAIL_FOLDER_FSYNC" : "FAIL_FSYNC") ? -1 : REAL(fsync)(file);
}

int close(int file) {
	char link[32], path[4096] = "";
	snprintf(link, sizeof link, "/proc/self/fd/%d", file);
	int is_data = getenv("FAIL_CLOSE") && readlink(link, path, sizeof path - 1) > 0 && strstr(path, ".db.zst");
	int closed = REAL(close)(file);
	return is_data && fails("FAIL_CLOSE") ? -1 : closed;
}
