#include "core/migration/disk_steps.h"

namespace rq::migration {

DiskSteps::DiskSteps(io::Host& host) : host_(host) { io::bind<&DiskSteps::on_op>(op_, this); }

void DiskSteps::begin(Step step, const std::string& path) {
  RQ_CHECK(!busy());
  step_ = step;
  path_ = path;
}

void DiskSteps::lock_directory(const std::string& path) {
  begin(Step::look, path);
  host_.disk.lock(op_, path + "/", io::LockKind::exclusive);
}

void DiskSteps::list(const std::string& path, std::vector<io::DirEntry>& out) {
  begin(Step::look, path);
  out.clear();
  host_.disk.list(op_, path, out);
}

void DiskSteps::stat(const std::string& path, io::Stat& out) {
  begin(Step::look, path);
  host_.disk.stat(op_, path, true, out);
}

void DiskSteps::usage(const std::string& path, io::DiskUsage& out) {
  begin(Step::plain, path);
  host_.disk.usage(op_, path, out);
}

void DiskSteps::read(const std::string& path, std::uint64_t at, MutBuf into) {
  begin(Step::read, path);
  at_ = at;
  into_ = into;
  go_on_reading();
}

void DiskSteps::go_on_reading() {
  if (file_ == io::FileId::none) {
    step_ = Step::open;
    host_.disk.open(op_, path_, io::OpenMode::read);
  } else if (open_path_ != path_) {
    step_ = Step::close_for_next;
    host_.disk.close(op_, std::exchange(file_, io::FileId::none));
  } else {
    step_ = Step::read;
    host_.disk.read(op_, file_, at_, into_);
  }
}

bool DiskSteps::close() {
  if (file_ == io::FileId::none) return false;
  begin(Step::close, open_path_);
  host_.disk.close(op_, std::exchange(file_, io::FileId::none));
  return true;
}

void DiskSteps::remove_tree(const std::string& path) {
  begin(Step::remove, path);
  removal_.begin(path);
  const bool finished = removal_.poll({host_.disk, op_});
  RQ_CHECK(!finished);
}

storage::Script& DiskSteps::new_script() {
  RQ_CHECK(!busy());
  script_ = std::make_unique<storage::Script>(host_, this, &DiskSteps::on_script);
  return *script_;
}

void DiskSteps::on_op(io::Op& op) {
  if (step_ == Step::remove) {
    if (removal_.poll({host_.disk, op}) && removal_.error())
      failure_ = storage::fault_of(removal_.error_path(), removal_.error());
    return;
  }
  missing_ = step_ == Step::look && op.error.code == io::Errc::not_found;
  const bool read_nothing = step_ == Step::read && into_.empty() && op.error.code == io::Errc::eof;
  if (op.error && !missing_ && !read_nothing) {
    failure_ = storage::fault_of(step_ == Step::close_for_next ? open_path_ : path_, op.error);
    if (step_ == Step::read) failure_->offset = at_;
  } else if (step_ == Step::read && op.value != into_.size()) {
    failure_ = {path_, at_ + op.value, "the file became shorter while it was read"};
  } else if (step_ == Step::open) {
    file_ = op.file();
    open_path_ = path_;
    go_on_reading();
  } else if (step_ == Step::close_for_next) {
    go_on_reading();
  }
}

void DiskSteps::on_script(void* self, storage::Script& script) {
  if (script.failed()) static_cast<DiskSteps*>(self)->failure_ = script.fault();
}

}  // namespace rq::migration
