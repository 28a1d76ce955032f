// The help's lines for flags and arguments, without CLI11's own notation for defaults and validators.
#pragma once

#include <CLI/CLI.hpp>
#include <string>

#include "services/program/help_text.h"

namespace rq::service {

class HelpFormat final : public CLI::Formatter {
 public:
  HelpFormat() { keep_paragraphs(*this); }

  std::string make_option_name(const CLI::Option* option, bool positional) const override {
    if (positional) return option->get_name(true, false);
    std::string out;
    for (const std::string& name : option->get_snames()) out += "-" + name + ", ";
    out += "--" + option->get_lnames().front();
    return option->get_fnames().empty() ? out : out + "[=TIME]";  // Only durations are optional values.
  }

  std::string make_option_opts(const CLI::Option* option) const override {
    const std::string type = type_of(option);
    return option->get_positional() || option->get_expected_min() == 0 || type.empty() ? "" : " " + type;
  }

  std::string make_option_desc(const CLI::Option* option) const override {
    const bool has_default = option->get_expected_min() > 0 && !option->get_default_str().empty();
    return option->get_description() + (has_default ? " (default: " + option->get_default_str() + ")" : "");
  }

 private:
  static std::string type_of(const CLI::Option* option) {
    const std::string type = option->get_type_name();
    return type.substr(0, type.find(':'));
  }
};

}  // namespace rq::service
