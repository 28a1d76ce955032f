// Finds the API server of Kubernetes, and who this program is to it, where kubectl and client-go find them.
//
// The first of these counts: the file that the command line names; the files that KUBECONFIG lists, merged; ~/.kube/config; the
// service account of the Pod that this runs in. Of merged files the first one that names a cluster, user, context or current
// context counts. A user's exec plugin runs before this returns, and again whenever its credential is about to expire.
#pragma once

#include <expected>
#include <string>

#include "core/kube/config.h"
#include "services/program/kube_proxy.h"

namespace rq::service {

struct KubeSources {
  std::string file{};      // --kubeconfig
  std::string context{};   // instead of the current one
  std::string files{};     // KUBECONFIG
  std::string home{};      // HOME
  std::string pod_host{};  // KUBERNETES_SERVICE_HOST
  std::string pod_port{};  // KUBERNETES_SERVICE_PORT
  std::string pod_account = "/var/run/secrets/kubernetes.io/serviceaccount";
  // HTTPS_PROXY, HTTP_PROXY and NO_PROXY apply to a kubeconfig's cluster without proxy-url, and never to a Pod's own API server.
  ProxyVariables proxies{};

  static KubeSources from_environment();  // `file` and `context` are left to the command line
};

// An error is one line that names the file, where in it, and what to do where that is not plain.
std::expected<kube::Config, std::string> find_kube_config(const KubeSources& sources);
bool lacks_kube_config(const KubeSources& sources);  // There is none at all, not even a broken one.

}  // namespace rq::service
