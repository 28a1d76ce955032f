// With hundreds of Topics, a message finds its Topic, Channel and connection outside the CPU's caches. The code that visits them
// would wait for one cache line after another. A prefetch at the start of the visit lets those misses overlap.
// A member function named prefetch() does this for an object and for what a message needs of its parts. It changes nothing.
#pragma once

#include <cstddef>

namespace rq {

// `object` may be null, or the unused storage of a container.
template <class T>
[[gnu::always_inline]] inline void prefetch_object(const T* object) {
  constexpr std::size_t kLineBytes = 64;
  if (object == nullptr) return;
  const char* const bytes = reinterpret_cast<const char*>(object);
#pragma GCC unroll 64
  for (std::size_t at = 0; at < sizeof(T); at += kLineBytes) __builtin_prefetch(bytes + at);
  if constexpr (sizeof(T) > alignof(T)) __builtin_prefetch(bytes + sizeof(T) - 1);
  asm volatile("");  // Otherwise GCC drops the calls of a function that only prefetches.
}

}  // namespace rq
