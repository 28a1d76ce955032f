// The least that a journalled NSQ server does for many Topics: a ruler for CPU, without formats, checksums, RDY or recovery.
//   prototype PORT DIRECTORY [appending]
// It serves open_load with bodies of 1 KiB. An OK follows a synchronous write to the journal, and FINs join one after 250 ms. The
// bytes of each Topic's and Channel's own file stay in memory until its turn comes, once in 5 s, to be written and synced.
// With `appending`, each commit writes them at once. The Broker does that, so that a full volume fails a publish before its OK.
#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <semaphore.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/mman.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <thread>
#include <unordered_map>
#include <utility>
#include <vector>

namespace {

constexpr std::size_t kJournalBytes = 64 << 20, kBlockBytes = 4096, kBodyBytes = 1024, kFilesPerTurn = 24;
constexpr std::size_t kRecordHeaderBytes = 76, kFinishBytes = 29, kJournalHeaderBytes = 64;
constexpr double kLapSeconds = 5, kHoldSeconds = 0.25;

double now() { return std::chrono::duration<double>(std::chrono::steady_clock::now().time_since_epoch()).count(); }

void must(bool good, const char* what) {
  if (good) return;
  std::perror(what);
  _exit(1);
}

std::string big_endian(std::size_t number) {
  const std::uint32_t bytes = htonl(number);
  return {reinterpret_cast<const char*>(&bytes), sizeof bytes};
}

struct File {
  std::string path, fresh, journalled;
  int fd = -1;  // only with `appending`
  bool unsynced = false;
};

struct Client {
  int fd = -1;
  std::string in, out;
  File* wal = nullptr;
};

struct Topic {
  File* segment = nullptr;
  std::vector<Client*> consumers;
};

struct Publish {
  Client* from;
  Topic* topic;
  std::string body;
};

class Worker {
 public:
  explicit Worker(int wake) {
    sem_init(&bell_, 0, 0);
    std::thread([this, wake] {
      for (;;) {
        if (sem_wait(&bell_) != 0) continue;
        job_();
        busy_ = false;
        eventfd_write(wake, 1);
      }
    }).detach();
  }
  bool busy() const { return busy_; }
  void start(std::function<void()> job) {
    job_ = std::move(job);
    busy_ = true;
    sem_post(&bell_);
  }

 private:
  sem_t bell_{};
  std::atomic<bool> busy_ = false;
  std::function<void()> job_;
};

void write_and_sync(const std::vector<File>& files) {
  std::vector<int> fds;
  for (const File& file : files) {
    const int fd = fds.emplace_back(open(file.path.c_str(), O_WRONLY | O_APPEND));
    if (!file.journalled.empty()) must(write(fd, file.journalled.data(), file.journalled.size()) > 0, "write");
    sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE);
  }
  for (const int fd : fds) must(fdatasync(fd) == 0 && close(fd) == 0, "sync");
}

class Server {
 public:
  Server(int port, bool appending) : appending_(appending) {
    must(write(journal_, block_, kJournalBytes) == kJournalBytes, "journal");
    const sockaddr_in address{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
    const int on = 1;
    setsockopt(listener_, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    setsockopt(listener_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    must(bind(listener_, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0, "bind");
    must(listen(listener_, 4096) == 0, "listen");
    watch(listener_, EPOLLIN);
    watch(wake_, EPOLLIN | EPOLLET);
  }

  void turn() {
    epoll_event events[256];
    for (int i = 0, count = epoll_wait(epoll_, events, 256, 10); i < count; ++i) {
      Client& c = *static_cast<Client*>(events[i].data.ptr);
      if (c.fd == listener_) watch(accept(listener_, nullptr, nullptr), EPOLLIN);
      if (c.fd != listener_ && c.fd != wake_) receive(c);
    }
    if (!committer_.busy()) commit();
    for (Client* c : std::exchange(to_send_, {})) {
      send(c->fd, c->out.data(), c->out.size(), MSG_NOSIGNAL);
      c->out.clear();
    }
    if (!syncer_.busy() && (now() - synced_at_) * static_cast<double>(files_.size()) >= kLapSeconds * kFilesPerTurn) sync_some();
  }

 private:
  void watch(int fd, std::uint32_t events) {
    epoll_event event{events, {&clients_.emplace_back(Client{fd})}};
    epoll_ctl(epoll_, EPOLL_CTL_ADD, fd, &event);
  }

  File* new_file() {
    File& file = files_.emplace_back(File{std::to_string(files_.size())});
    file.fd = open(file.path.c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600);
    must(file.fd >= 0 && (appending_ || close(std::exchange(file.fd, -1)) == 0), "create");
    return &file;
  }

  std::string& out(Client* c) {
    if (c->out.empty()) to_send_.push_back(c);
    return c->out;
  }

  void receive(Client& c) {
    static char buffer[1 << 16];
    const ssize_t got = recv(c.fd, buffer, sizeof buffer, 0);
    if (got <= 0) {
      close(c.fd);
      return;
    }
    std::string_view in = c.in.append(buffer, got);
    if (in.starts_with("  V2")) in.remove_prefix(4);
    while (const std::size_t length = take(c, in)) in.remove_prefix(length);
    c.in.erase(0, c.in.size() - in.size());
  }

  // Handles the first command of `in`, and returns its length, or 0 if it is incomplete.
  std::size_t take(Client& c, std::string_view in) {
    const std::size_t end = in.find('\n');
    if (end == std::string_view::npos) return 0;
    if (in[0] == 'P') {
      if (in.size() < end + 5 + kBodyBytes) return 0;
      Topic& topic = topics_.at(std::string(in.substr(4, end - 4)));
      if (topic.segment->fresh.empty()) touched_.push_back(topic.segment);
      waiting_.push_back({&c, &topic, std::string(in.substr(end + 5, kBodyBytes))});
      topic.segment->fresh.append(kRecordHeaderBytes, 0).append(waiting_.back().body);
      return end + 5 + kBodyBytes;
    }
    if (in[0] == 'F') {
      if (c.wal->fresh.empty()) held_.emplace_back(now() + kHoldSeconds, c.wal);
      c.wal->fresh.append(kFinishBytes, 0);
    } else if (in[0] == 'S') {
      Topic& topic = topics_[std::string(in.substr(4, in.find(' ', 4) - 4))];
      if (topic.segment == nullptr) topic.segment = new_file();
      topic.consumers.push_back(&c);
      c.wal = new_file();
      out(&c) += ok_;
    }
    return end + 1;
  }

  // Answers and delivers what the last commit made durable, and starts the next one.
  void commit() {
    for (const Publish& publish : std::exchange(committing_, std::exchange(waiting_, {}))) {
      out(publish.from) += ok_;
      for (Client* c : publish.topic->consumers) out(c).append(message_header_).append(publish.body);
    }
    for (; !held_.empty() && held_.front().first < now(); held_.pop_front()) touched_.push_back(held_.front().second);
    std::size_t bytes = 0;
    for (File* file : std::exchange(touched_, {})) {
      must(bytes + kJournalHeaderBytes + file->fresh.size() <= kJournalBytes, "a commit is larger than the journal");
      if (appending_) {
        must(write(file->fd, file->fresh.data(), file->fresh.size()) > 0, "append");
      } else {
        file->journalled += file->fresh;
      }
      file->unsynced = true;
      bytes += kJournalHeaderBytes + file->fresh.copy(block_ + bytes, std::string::npos);
      file->fresh.clear();
    }
    if (bytes == 0) return;
    bytes = (bytes + kBlockBytes - 1) / kBlockBytes * kBlockBytes;
    if (head_ + bytes > kJournalBytes) head_ = 0;
    committer_.start([this, bytes, at = static_cast<off_t>(head_)] { must(pwrite(journal_, block_, bytes, at) > 0, "commit"); });
    head_ += bytes;
  }

  void sync_some() {
    constexpr std::size_t kStride = 7919;  // a prime, so that neighbours do not share a turn
    synced_at_ = now();
    std::vector<File> batch;
    for (std::size_t i = 0; i < kFilesPerTurn; ++i) {
      File& file = files_[visited_++ * kStride % files_.size()];
      if (std::exchange(file.unsynced, false)) batch.push_back({file.path, "", std::exchange(file.journalled, {})});
    }
    syncer_.start([batch = std::move(batch)] { write_and_sync(batch); });
  }

  const bool appending_;
  const std::string ok_ = big_endian(6) + big_endian(0) + "OK";
  const std::string message_header_ = big_endian(30 + kBodyBytes) + big_endian(2) + std::string(26, '0');
  char* const block_ =
      static_cast<char*>(mmap(nullptr, kJournalBytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0));
  const int journal_ = open("journal", O_WRONLY | O_CREAT | O_DIRECT | O_DSYNC, 0600);
  const int listener_ = socket(AF_INET, SOCK_STREAM, 0), epoll_ = epoll_create1(0), wake_ = eventfd(0, 0);
  Worker committer_{wake_}, syncer_{wake_};
  std::deque<Client> clients_;
  std::deque<File> files_;
  std::unordered_map<std::string, Topic> topics_;
  std::vector<Publish> waiting_, committing_;
  std::vector<File*> touched_;
  std::deque<std::pair<double, File*>> held_;
  std::vector<Client*> to_send_;
  std::size_t head_ = 0, visited_ = 0;
  double synced_at_ = now();
};

}  // namespace

int main(int argc, char** argv) {
  const bool appending = argc == 4 && std::string_view(argv[3]) == "appending";
  if (argc != 3 && !appending) return std::fputs("usage: prototype PORT DIRECTORY [appending]\n", stderr), 2;
  must(chdir(argv[2]) == 0, argv[2]);
  Server server(std::atoi(argv[1]), appending);
  std::puts("ready");
  std::fflush(stdout);
  for (;;) server.turn();
}
