# The counted load: Kafka's VerifiableProducer and VerifiableConsumer with default timeouts, and kcat as a second reader.
# Their addresses and credentials are in client.properties and kcat.properties. The logs span all runs against one release.
# shellcheck shell=bash

readonly TOPIC=load PARTITIONS=8 PRODUCED=$LOGS/producer.jsonl CONSUMED=$LOGS/consumer.jsonl ISR_SIZES=$LOGS/isr-sizes
load_pids=()

kcat() { timeout 120 kcat -q -F kcat.properties "$@"; }

# metadata FILTER [KCAT_OPTION]...: applies a jq filter to the cluster's metadata.
metadata() { kcat -L -J "${@:2}" | jq -cr "$1"; }

# start_client CLASS OPTION...
start_client() {
  "$(java_command)" -Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp "$FLOTILLA_ROOT/target/kafka/lib/*" \
    "org.apache.kafka.tools.$1" --bootstrap-server "$SERVICE:9092" --topic $TOPIC "${@:2}" 2>>"$LOGS/$1.log" &
  load_pids+=($!)
}

start_load() {
  [ ${#load_pids[@]} -eq 0 ] || return 0
  # The tool turns retries off; these are the producer's defaults.
  { cat client.properties; printf '%s\n' retries=2147483647 enable.idempotence=true; } >producer.properties
  say partitioner.class=org.apache.kafka.clients.producer.RoundRobinPartitioner >>producer.properties
  start_client VerifiableProducer --command-config producer.properties --acks -1 --throughput 10 --value-prefix $$ >>"$PRODUCED"
  start_client VerifiableConsumer --command-config client.properties --group-id load --verbose >>"$CONSUMED"
  while sleep 1; do
    metadata '[.topics[].partitions[].isrs | length] | {timestamp: (now * 1000), size: (min // empty)}' 2>/dev/null || true
  done >>"$ISR_SIZES" &
  load_pids+=($!)
  await_progress
}

stop_load() {
  [ ${#load_pids[@]} -gt 0 ] || return 0
  kill "${load_pids[@]}" || true
  wait "${load_pids[@]}" || true
  load_pids=()
}

# events FILE SINCE_MS FILTER: applies a jq filter to the array of later events. The last line may be incomplete.
events() { jq -Rncr "[inputs | fromjson? | select(.timestamp >= $2)] | $3" "$1"; }

# records FILE EVENT: sorted lines of partition, offset and value.
records() { events "$1" 0 ".[] | select(.name == \"$2\")"' | "\(.partition) \(.offset) \(.value)"' | sort -u; }

unconsumed() { records "$CONSUMED" record_data | comm -13 - acknowledged | wc -l; }

# Waits until every partition acknowledges a new record, the consumer has all acknowledged ones, and it commits.
await_progress() {
  local since
  since=$(now_ms)
  await 180 "writes to every partition" equals $PARTITIONS \
    events "$PRODUCED" "$since" 'map(select(.name == "producer_send_success").partition) | unique | length'
  records "$PRODUCED" producer_send_success >acknowledged
  await 180 "the consumer to read every acknowledged record" equals 0 unconsumed
  await 60 "an offset commit" equals true events "$CONSUMED" "$since" 'any(.name == "offsets_committed" and .success)'
}

client_errors() { events <(cat "$PRODUCED" "$CONSUMED") "$1" '.[] | select(.name == "producer_send_error" or .success == false)'; }

# under_load planned|unplanned COMMAND...: the clients must continue after it. A planned one must also cause no error, and leave
# two in-sync replicas at all times, because retries would hide an outage.
under_load() {
  local since errors
  start_load
  since=$(now_ms)
  "${@:2}"
  await_progress
  errors=$(client_errors "$since")
  # shellcheck disable=SC2016  # jq's variable
  events "$PRODUCED" "$since" 'map(select(.name == "producer_send_success"))
    | ([group_by(.partition)[] | [.[].timestamp] | range(1; length) as $i | .[$i] - .[$i - 1]] | max) as $pause
    | "  \(length) records acknowledged; the longest pause of a partition was \($pause) ms"'
  say "  $(grep -c . <<<"$errors") client errors"
  [ "$1" = planned ] || return 0
  [ -z "$errors" ] || die "a planned step caused client errors:"$'\n'"$(head -n 5 <<<"$errors")"
  equals true events "$ISR_SIZES" "$since" 'map(.size) | min >= 2'
}

# Every acknowledged record is stored at its offset, and no value twice.
verify_records() {
  stop_load
  records "$PRODUCED" producer_send_success >acknowledged
  [ -s acknowledged ] || die "no record was acknowledged"
  kcat -C -t $TOPIC -o beginning -e -f '%p %o %s\n' | sort >stored
  comm -23 acknowledged stored >"$LOGS/lost"
  cut -d ' ' -f 3 stored | sort | uniq -d >"$LOGS/duplicated"
  say "  $(wc -l <acknowledged) records acknowledged, $(wc -l <"$LOGS/lost") lost, $(wc -l <"$LOGS/duplicated") duplicated"
  if [ -s "$LOGS/lost" ] || [ -s "$LOGS/duplicated" ]; then die "the log differs from what was acknowledged"; fi
}
