// Connects a command's ctl::Terminal to the standard streams, the controlling terminal and the signals of this process.
//
//  I1 Standard input is read only when the command asks for messages. A confirmation is read from /dev/tty.
//  I2 Writing blocks, so a slow reader of the output slows the command instead of filling memory.
//  I3 After SIGINT or SIGTERM the command says what is left to do, and the process then dies of that signal, so that a shell loop
//     around it stops too. `consume` first lets its children finish, unless a second signal comes.
//  I4 SIGHUP and SIGPIPE stop `consume` in the same way, but are never the second signal. A closing terminal can send SIGHUP
//     twice, and Ctrl-C also ends the reader of a piped log.
#pragma once

#include "core/ctl/ctl.h"
#include "io/real/runtime.h"
#include "services/rustqueuectl/children.h"

namespace rq::service {

bool can_ask();  // somebody would see a question, and can answer it

int fail_in_log(std::string_view reason, bool json_log);  // for a worker that cannot start; returns the exit status

int run_on_terminal(real::Runtime& ports, ctl::Ctl& program, Children& children, bool json_log);  // returns the exit status

}  // namespace rq::service
