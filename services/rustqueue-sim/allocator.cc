// The simulator's operator new: free lists by size, without locks, because the program has one thread. A seed on Kubernetes
// spends a quarter of its time in malloc otherwise. Sanitized builds keep the sanitizer's allocator.
//
// A freed block is overwritten, so that a use after free shows. io/sim/world.cc asks malloc to do the same with its blocks.
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define RQ_SANITIZER_ALLOCATES
#elif defined(__has_feature)
#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
#define RQ_SANITIZER_ALLOCATES
#endif
#endif

#ifndef RQ_SANITIZER_ALLOCATES

#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <new>

namespace {

constexpr std::size_t kStepBytes = 16, kSmallBytesMax = 2'048;
constexpr std::size_t kPageBytes = 64 * 1'024, kPages = 4'096;  // larger blocks, and all blocks beyond these pages, are malloc's
constexpr int kFreedByte = 0xa5;

struct FreeBlock {
  FreeBlock* next;
};

alignas(kStepBytes) char g_pages[kPages * kPageBytes];
std::uint8_t g_steps_of_page[kPages];  // all blocks of a page have one size
std::size_t g_pages_used = 0;
FreeBlock* g_free[kSmallBytesMax / kStepBytes + 1];

void release(void* block, std::size_t steps) { g_free[steps] = new (block) FreeBlock{g_free[steps]}; }

void add_page(std::size_t steps) {
  if (g_pages_used == kPages) return;
  char* page = g_pages + g_pages_used * kPageBytes;
  g_steps_of_page[g_pages_used++] = static_cast<std::uint8_t>(steps);
  for (std::size_t i = kPageBytes / (steps * kStepBytes); i-- > 0;) release(page + i * steps * kStepBytes, steps);
}

}  // namespace

void* operator new(std::size_t bytes) {
  if (bytes <= kSmallBytesMax) {
    const std::size_t steps = bytes == 0 ? 1 : (bytes + kStepBytes - 1) / kStepBytes;
    if (g_free[steps] == nullptr) add_page(steps);
    if (FreeBlock* block = g_free[steps]) {
      g_free[steps] = block->next;
      __builtin_prefetch(block->next);
      return block;
    }
  }
  if (void* block = std::malloc(bytes)) return block;
  throw std::bad_alloc();
}

void operator delete(void* block) noexcept {
  const std::uintptr_t offset = reinterpret_cast<std::uintptr_t>(block) - reinterpret_cast<std::uintptr_t>(g_pages);
  if (offset >= sizeof g_pages) return std::free(block);
  const std::size_t steps = g_steps_of_page[offset / kPageBytes];
  // Most blocks have few steps, and a memset of a constant size needs no call.
  for (std::size_t i = 0; i < steps; ++i) std::memset(static_cast<char*>(block) + i * kStepBytes, kFreedByte, kStepBytes);
  release(block, steps);
}

void operator delete(void* block, std::size_t) noexcept { operator delete(block); }

#endif
