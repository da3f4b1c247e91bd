/*
 * Usage: delay <milliseconds>
 *
 * Holds every packet of netfilter queue 0 for that long, and prints a line once it is listening. Unlike a TCP
 * relay, it also delays handshakes, and unlike netem, it is available on minimal kernels.
 */
#include <arpa/inet.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nfnetlink_queue.h>
#include <linux/netlink.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>

/* The kernel queues at most 1,024 packets, so this ring cannot overflow. */
#define RING 4096

static struct { uint32_t id; long long due_ms; } held[RING];
static unsigned head, tail;
static int queue;

static long long now_ms(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000LL + now.tv_nsec / 1000000;
}

static void send_message(int type, int attribute, const void *value, size_t size) {
  struct { struct nlmsghdr header; struct nfgenmsg target; struct nlattr attribute; char value[8]; } message = {
    .header = {
      .nlmsg_len = sizeof message,
      .nlmsg_type = NFNL_SUBSYS_QUEUE << 8 | type,
      .nlmsg_flags = NLM_F_REQUEST,
    },
    .attribute = { .nla_len = NLA_HDRLEN + size, .nla_type = attribute },
  };
  message.header.nlmsg_len -= sizeof message.value - NLA_ALIGN(size);
  memcpy(message.value, value, size);
  if (send(queue, &message, message.header.nlmsg_len, 0) < 0) {
    perror("send to the netfilter queue");
    exit(1);
  }
}

static void receive_packets(int delay_ms) {
  static char buffer[65536] __attribute__((aligned));
  int size = recv(queue, buffer, sizeof buffer, 0);
  for (struct nlmsghdr *header = (void *)buffer; NLMSG_OK(header, size); header = NLMSG_NEXT(header, size)) {
    if (header->nlmsg_type != (NFNL_SUBSYS_QUEUE << 8 | NFQNL_MSG_PACKET)) continue;
    /* The packet's header is always the first attribute, and begins with its ID. */
    memcpy(&held[tail % RING].id, (char *)NLMSG_DATA(header) + sizeof(struct nfgenmsg) + NLA_HDRLEN, 4);
    held[tail++ % RING].due_ms = now_ms() + delay_ms;
  }
}

int main(int count, char **arguments) {
  if (count != 2) return 2;
  int delay_ms = atoi(arguments[1]), buffer_bytes = 8 << 20;
  queue = socket(AF_NETLINK, SOCK_RAW, NETLINK_NETFILTER);
  setsockopt(queue, SOL_SOCKET, SO_RCVBUFFORCE, &buffer_bytes, sizeof buffer_bytes);
  struct nfqnl_msg_config_cmd bind = { .command = NFQNL_CFG_CMD_BIND };
  struct nfqnl_msg_config_params metadata_only = { .copy_mode = NFQNL_COPY_META };
  send_message(NFQNL_MSG_CONFIG, NFQA_CFG_CMD, &bind, sizeof bind);
  send_message(NFQNL_MSG_CONFIG, NFQA_CFG_PARAMS, &metadata_only, sizeof metadata_only);
  puts("listening");
  fflush(stdout);
  for (;;) {
    long long now = now_ms();
    for (; head != tail && held[head % RING].due_ms <= now; head++) {
      struct nfqnl_msg_verdict_hdr accept = { .verdict = htonl(NF_ACCEPT), .id = held[head % RING].id };
      send_message(NFQNL_MSG_VERDICT, NFQA_VERDICT_HDR, &accept, sizeof accept);
    }
    struct pollfd readable = { .fd = queue, .events = POLLIN };
    if (poll(&readable, 1, head == tail ? -1 : held[head % RING].due_ms - now) > 0) receive_packets(delay_ms);
  }
}
