package io.flotilla.server.jmx;

import io.flotilla.broker.request.api.TopicReference;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.id.TopicId;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.image.TopicImage;
import io.flotilla.model.image.TopicsImage;
import io.flotilla.server.metrics.BrokerTraffic;
import io.flotilla.server.metrics.Durations;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts a broker's traffic by topic and by Kafka request type. Any thread may count; the reporter's thread registers
 * the beans afterwards.
 */
final class TrafficBeans implements BrokerTraffic.Details {
    static final String TOPICS = "kafka.server:type=BrokerTopicMetrics,name=";
    static final String REQUESTS = "kafka.network:type=RequestMetrics,name=";

    private static final Logger LOG = LoggerFactory.getLogger(TrafficBeans.class);

    private final BeanRegistry beans;
    private final Supplier<MetadataImage> image;
    private final long topicsMax;
    private final Counters total = new Counters();
    private final LongAdder failedProduces = new LongAdder();
    private final Map<TopicId, Counters> topics = new ConcurrentHashMap<>();
    private final Map<String, Requests> requests = new ConcurrentHashMap<>();
    private boolean warned;

    private static final class Counters {
        final LongAdder recordsIn = new LongAdder();
        final LongAdder bytesIn = new LongAdder();
        final LongAdder bytesOut = new LongAdder();
        final LongAdder produces = new LongAdder();
        final LongAdder fetches = new LongAdder();

        void onAppended(long records, int bytes) {
            produces.increment();
            recordsIn.add(records);
            bytesIn.add(bytes);
        }

        void onRead(long bytes) {
            fetches.increment();
            bytesOut.add(bytes);
        }
    }

    private static final class Requests {
        final Durations times = new Durations();
        final Map<Short, LongAdder> byVersion = new ConcurrentHashMap<>();
    }

    TrafficBeans(BeanRegistry beans, Supplier<MetadataImage> image, long topicsMax) {
        this.beans = beans;
        this.image = image;
        this.topicsMax = topicsMax;
        List.of("Produce", "Fetch", "Metadata").forEach(api -> requests.put(api, new Requests()));
        register(total, "");
        beans.add(TOPICS + "FailedProduceRequestsPerSec", new MeterBean("requests", failedProduces::sum));
    }

    @Override
    public void onPartitionAppended(TopicId topic, long records, int bytes) {
        total.onAppended(records, bytes);
        counters(topic).ifPresent(counters -> counters.onAppended(records, bytes));
    }

    @Override
    public void onPartitionRead(TopicReference topic, long bytes) {
        total.onRead(bytes);
        topic.id()
                .or(() -> image.get().topics().named(topic.name()).map(TopicImage::id))
                .flatMap(this::counters)
                .ifPresent(counters -> counters.onRead(bytes));
    }

    private Optional<Counters> counters(TopicId topic) {
        Counters known = topics.get(topic);
        return known == null && topics.size() < topicsMax
                ? Optional.of(topics.computeIfAbsent(topic, any -> new Counters()))
                : Optional.ofNullable(known);
    }

    /** As in Kafka, errors of routing, authorization, size and storage do not count. */
    @Override
    public void onProduceFailed(ErrorCode code) {
        switch (code) {
            case NOT_ENOUGH_REPLICAS,
                    INVALID_RECORD,
                    INVALID_TIMESTAMP,
                    OUT_OF_ORDER_SEQUENCE_NUMBER,
                    INVALID_PRODUCER_EPOCH,
                    UNKNOWN_SERVER_ERROR -> failedProduces.increment();
            default -> {}
        }
    }

    @Override
    public void onKafkaRequest(String api, short version, long nanos) {
        Requests ofApi = requests.computeIfAbsent(api, any -> new Requests());
        ofApi.times.add(nanos);
        ofApi.byVersion.computeIfAbsent(version, any -> new LongAdder()).increment();
    }

    /** Removes beans first, because a re-created topic needs the same names. */
    void refresh() {
        TopicsImage current = image.get().topics();
        topics.forEach((id, counters) -> {
            if (current.withId(id).isEmpty()
                    && image.get().topics().withId(id).isEmpty()) { // not one created meanwhile
                topics.remove(id);
                beans.remove(counters);
            }
        });
        topics.forEach((id, counters) -> {
            if (!beans.has(counters)) {
                current.withId(id).ifPresent(topic -> register(counters, ",topic=" + topic.name()));
            }
        });
        if (topics.size() >= topicsMax && !warned) {
            warned = true;
            LOG.warn("Only {} topics get JMX beans; for more, raise FLOTILLA_HEAP", topicsMax);
        }
        requests.forEach(this::registerRequests);
        registerRequests("FetchConsumer", Objects.requireNonNull(requests.get("Fetch")));
    }

    private void register(Counters counters, String tag) {
        beans.add(counters, TOPICS + "MessagesInPerSec" + tag, new MeterBean("messages", counters.recordsIn::sum));
        beans.add(counters, TOPICS + "BytesInPerSec" + tag, new MeterBean("bytes", counters.bytesIn::sum));
        beans.add(counters, TOPICS + "BytesOutPerSec" + tag, new MeterBean("bytes", counters.bytesOut::sum));
        beans.add(
                counters,
                TOPICS + "TotalProduceRequestsPerSec" + tag,
                new MeterBean("requests", counters.produces::sum));
        beans.add(
                counters, TOPICS + "TotalFetchRequestsPerSec" + tag, new MeterBean("requests", counters.fetches::sum));
    }

    private void registerRequests(String api, Requests ofApi) {
        if (!beans.has(api)) {
            beans.add(api, REQUESTS + "TotalTimeMs,request=" + api, new HistogramBean(ofApi.times, false));
        }
        ofApi.byVersion.forEach((version, count) -> {
            String name = REQUESTS + "RequestsPerSec,request=" + api + ",version=" + version;
            if (!beans.has(name)) {
                beans.add(name, name, new MeterBean("requests", count::sum));
            }
        });
    }
}
