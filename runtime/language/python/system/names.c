#include "names.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "host.h"

#define LOCALHOST 0x7F000001u
#define FIRST_ADDRESS 0xC6120001u // 198.18.0.1
#define MAX_NAMES 4096
#define OWN_NAME "windrow"

static char *names[MAX_NAMES];
static uint32_t known;

// The host receives names in JSON, where these characters need no escapes.
static bool valid_name(const char *name) {
    size_t length = strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-._");
    return length && length < MAX_NAME && !name[length];
}

uint32_t address_of_name(const char *name) {
    struct in_addr address;
    if (inet_pton(AF_INET, name, &address) == 1)
        return ntohl(address.s_addr);
    if (!strcmp(name, "localhost") || !strcmp(name, OWN_NAME))
        return LOCALHOST;
    for (uint32_t i = 0; i < known; i++)
        if (!strcmp(names[i], name))
            return FIRST_ADDRESS + i;
    if (!valid_name(name) || known == MAX_NAMES || !(names[known] = strdup(name)))
        return 0;
    return FIRST_ADDRESS + known++;
}

static void print_address(uint32_t address, char *text, size_t size) {
    snprintf(text, size, "%u.%u.%u.%u", address >> 24, address >> 16 & 255, address >> 8 & 255, address & 255);
}

void name_of_address(uint32_t address, char name[MAX_NAME]) {
    if (address >= FIRST_ADDRESS && address - FIRST_ADDRESS < known)
        strcpy(name, names[address - FIRST_ADDRESS]);
    else
        print_address(address, name, MAX_NAME);
}

int REPLACE(gethostname)(char *name, size_t size) {
    snprintf(name, size, OWN_NAME);
    return 0;
}

struct protoent *REPLACE(getprotobyname)(const char *name) {
    static char *no_aliases[1];
    static struct protoent tcp = {.p_name = "tcp", .p_aliases = no_aliases, .p_proto = IPPROTO_TCP};
    return strcmp(name, "tcp") ? NULL : &tcp;
}

// Returns the port in host byte order, or -1.
static int parse_service(const char *service) {
    if (!service || !*service)
        return 0;
    char *end;
    long port = strtol(service, &end, 10);
    if (!*end)
        return port < 0 || port > 65535 ? -1 : port;
    const struct servent *entry = getservbyname(service, "tcp");
    return entry ? ntohs(entry->s_port) : -1;
}

int REPLACE(getaddrinfo)(const char *name, const char *service, const struct addrinfo *hints, struct addrinfo **result) {
    int flags = hints ? hints->ai_flags : 0;
    if (hints && hints->ai_family != AF_UNSPEC && hints->ai_family != AF_INET)
        return EAI_FAMILY;
    if (name && hints && hints->ai_socktype && hints->ai_socktype != SOCK_STREAM)
        return EAI_SOCKTYPE;
    struct in_addr ignored;
    if (name && flags & AI_NUMERICHOST && inet_pton(AF_INET, name, &ignored) != 1)
        return EAI_NONAME;
    uint32_t address = name ? address_of_name(name) : flags & AI_PASSIVE ? INADDR_ANY : LOCALHOST;
    if (!address && name && inet_pton(AF_INET, name, &ignored) != 1)
        return EAI_NONAME;
    int port = parse_service(service);
    if (port < 0)
        return EAI_SERVICE;
    struct addrinfo *info = malloc(sizeof *info); // the core's freeaddrinfo frees both
    struct sockaddr_in *in = malloc(sizeof *in);
    if (!info || !in) {
        free(info);
        free(in);
        return EAI_MEMORY;
    }
    *in = (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(address)};
    *info = (struct addrinfo){.ai_family = AF_INET, .ai_socktype = SOCK_STREAM, .ai_protocol = IPPROTO_TCP, .ai_addrlen = sizeof *in,
                              .ai_addr = (struct sockaddr *)in};
    *result = info;
    return 0;
}

const char *REPLACE(gai_strerror)(int error) {
    switch (error) {
    case EAI_NONAME:
        return "Name or service not known";
    case EAI_FAMILY:
        return "Address family not supported: use IPv4";
    case EAI_SOCKTYPE:
        return "Socket type not supported: use TCP";
    case EAI_SERVICE:
        return "Service not known: use the port number";
    default:
        return "Name lookup failed";
    }
}

int REPLACE(getnameinfo)(const struct sockaddr *address, socklen_t length, char *host, socklen_t host_size, char *service,
                         socklen_t service_size, int flags) {
    const struct sockaddr_in *in = (const struct sockaddr_in *)address;
    if (length < sizeof *in || in->sin_family != AF_INET)
        return EAI_FAMILY;
    char name[MAX_NAME];
    if (flags & NI_NUMERICHOST)
        print_address(ntohl(in->sin_addr.s_addr), name, sizeof name);
    else
        name_of_address(ntohl(in->sin_addr.s_addr), name);
    if (host && host_size)
        snprintf(host, host_size, "%s", name);
    if (service && service_size)
        snprintf(service, service_size, "%u", ntohs(in->sin_port));
    return 0;
}

// gethostbyname and its relatives end here.
uint32_t REPLACE(_emscripten_lookup_name)(const char *name) { return htonl(address_of_name(name)); }
