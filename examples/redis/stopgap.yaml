# Upgrades a Redis primary and its replica, and checks that the data survives. `prepare` fills in
# the paths.
processes:
  - command: [bin/example-controllers, redis, --with-bug]
images:
  redis: {directory: image}
apply: [cache.yaml]
steps:
  - run:
      image: redis
      command: |
        for key in $(seq 100); do echo "set key-$key value"; done >/tmp/writes
        [ "$(redis-cli -h cache </tmp/writes | grep -c OK)" = 100 ] || exit
        seq 100 >"$CLIENT_DIR/acknowledged"
  - patch: {object: Cache/cache, merge: {spec: {version: '2'}}}
verify:
  image: redis
  command: |
    redis-cli -h cache role | grep -q master || { echo "there is no primary"; exit 1; }
    [ -e "$CLIENT_DIR/acknowledged" ] || exit 0
    lost=$(sed 's/^/exists key-/' "$CLIENT_DIR/acknowledged" | redis-cli -h cache | grep -vc 1)
    [ "$lost" = 0 ] || { echo "$lost acknowledged keys are lost"; exit 1; }
# These keep the example short. Without them, every kind of fault is injected.
faults: [crash, killed-container]
horizon: 20s
