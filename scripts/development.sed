# Turns rustqueued.example.toml into a configuration for a developer's machine, for scripts/run and scripts/cluster.
1i\
# For development only: this copy listens on 127.0.0.1 and lets the Broker fill the disk. In production, start from\
# rustqueued.example.toml instead.
1,/^#$/d
s/^# \(tcp\|http\)_address = ":/\1_address = "127.0.0.1:/
s/^data_path = .*/data_path = "data"/
s/^disk_high_watermark_percent = .*/disk_high_watermark_percent = 100/
s/^disk_low_watermark_percent = .*/disk_low_watermark_percent = 99/
s/^min_free_bytes = .*/min_free_bytes = 67108864/
s/^# unsynced_finishes = .*/unsynced_finishes = 64/
