#include "core/base/sha256.h"

#include <openssl/evp.h>

#include "core/base/check.h"

namespace rq {

// Finding the algorithm costs several times as much as the hash, so that happens once.
Sha256 sha256(std::string_view text) {
  static const EVP_MD* const kAlgorithm = EVP_MD_fetch(nullptr, "SHA256", nullptr);
  Sha256 digest{};
  RQ_CHECK(EVP_Digest(text.data(), text.size(), reinterpret_cast<unsigned char*>(digest.data()), nullptr, kAlgorithm, nullptr) ==
           1);
  return digest;
}

}  // namespace rq
