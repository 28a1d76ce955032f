// Gives the memory of a string or a vector back. clear(), `= {}` and `= std::string()` all keep its capacity.
#pragma once

namespace rq {

template <class Buffer>
void free_buffer(Buffer& buffer) {
  Buffer().swap(buffer);
}

}  // namespace rq
