#include "tests/io/identity.h"

#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <memory>

#include "core/base/check.h"

namespace rq::test {
namespace {

using Certificate = std::unique_ptr<X509, decltype(&X509_free)>;
using Key = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>;
using Name = std::unique_ptr<X509_NAME, decltype(&X509_NAME_free)>;
using Memory = std::unique_ptr<BIO, decltype(&BIO_free_all)>;

Memory reading(const std::string& text) { return {BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), &BIO_free_all}; }

template <class Write>
std::string written(const Write& write) {
  const Memory memory(BIO_new(BIO_s_mem()), &BIO_free_all);
  RQ_CHECK(write(memory.get()) == 1);
  char* data = nullptr;
  const long bytes = BIO_get_mem_data(memory.get(), &data);
  return {data, static_cast<std::size_t>(bytes)};
}

void add_extension(X509& certificate, X509& issuer, int kind, const char* value) {
  X509V3_CTX context;
  X509V3_set_ctx(&context, &issuer, &certificate, nullptr, nullptr, 0);
  X509_EXTENSION* extension = X509V3_EXT_conf_nid(nullptr, &context, kind, value);
  RQ_CHECK(extension != nullptr && X509_add_ext(&certificate, extension, -1) == 1);
  X509_EXTENSION_free(extension);
}

}  // namespace

Identity make_identity(const IdentityWish& wish) {
  static long serial = 0;
  const Key key(EVP_EC_gen("P-256"), &EVP_PKEY_free);
  const Certificate certificate(X509_new(), &X509_free);
  X509_set_version(certificate.get(), X509_VERSION_3);
  ASN1_INTEGER_set(X509_get_serialNumber(certificate.get()), ++serial);
  X509_gmtime_adj(X509_getm_notBefore(certificate.get()), -3'600);
  X509_gmtime_adj(X509_getm_notAfter(certificate.get()), static_cast<long>(wish.seconds_left));
  X509_set_pubkey(certificate.get(), key.get());
  const Name subject(X509_NAME_new(), &X509_NAME_free);
  for (const auto& [field, value] : wish.subject) {
    RQ_CHECK(X509_NAME_add_entry_by_txt(subject.get(), field.c_str(), MBSTRING_UTF8,
                                        reinterpret_cast<const unsigned char*>(value.c_str()), -1, -1, 0) == 1);
  }
  RQ_CHECK(X509_set_subject_name(certificate.get(), subject.get()) == 1);
  Certificate issuer(nullptr, &X509_free);
  Key signer(nullptr, &EVP_PKEY_free);
  if (wish.issuer != nullptr) {
    issuer.reset(PEM_read_bio_X509(reading(wish.issuer->certificate).get(), nullptr, nullptr, nullptr));
    signer.reset(PEM_read_bio_PrivateKey(reading(wish.issuer->key).get(), nullptr, nullptr, nullptr));
  }
  X509& by = issuer != nullptr ? *issuer : *certificate;
  X509_set_issuer_name(certificate.get(), X509_get_subject_name(&by));
  add_extension(*certificate, by, NID_basic_constraints, wish.authority ? "critical,CA:TRUE" : "critical,CA:FALSE");
  add_extension(*certificate, by, NID_subject_key_identifier, "hash");
  if (!wish.authority) add_extension(*certificate, by, NID_subject_alt_name, "IP:127.0.0.1");
  RQ_CHECK(X509_sign(certificate.get(), signer != nullptr ? signer.get() : key.get(), EVP_sha256()) > 0);
  return {written([&](BIO* to) { return PEM_write_bio_X509(to, certificate.get()); }),
          written([&](BIO* to) { return PEM_write_bio_PrivateKey(to, key.get(), nullptr, nullptr, 0, nullptr, nullptr); })};
}

}  // namespace rq::test
