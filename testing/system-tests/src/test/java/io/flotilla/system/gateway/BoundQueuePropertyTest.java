package io.flotilla.system.gateway;

import static io.flotilla.proto.v1.AcknowledgeType.ACKNOWLEDGE_TYPE_ACCEPT;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import io.flotilla.client.Admin;
import io.flotilla.client.NewTopic;
import io.flotilla.client.QueueDescription;
import io.flotilla.client.QueueSource;
import io.flotilla.model.error.ErrorCode;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.proto.v1.ConsumedRecord;
import io.flotilla.proto.v1.Header;
import io.flotilla.proto.v1.PublishRecord;
import io.flotilla.proto.v1.ReadRequest;
import io.flotilla.proto.v1.ReceivedRecord;
import io.flotilla.proto.v1.RegisterSchemaRequest;
import io.flotilla.proto.v1.Schema;
import io.flotilla.proto.v1.SchemaType;
import io.flotilla.system.support.InProcessCluster;
import io.flotilla.testkit.internal.Await;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Draws typed values, changes of their schema, and the filters of bound queues. The oracle compares the values as Java
 * objects, before they are encoded. {@code -Dflotilla.filter.seed=N} draws other ones.
 */
@Tag("slow")
@Timeout(180)
class BoundQueuePropertyTest {
    @RegisterExtension
    static final InProcessCluster CLUSTER = InProcessCluster.ofNodes(1, Map.of("offsets.topic.num.partitions", "1"));

    private static final long SEED = Long.getLong("flotilla.filter.seed", 1);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Instant NEW_YEAR = Instant.parse("2027-01-01T00:00:00Z");
    private static final int QUEUES = 8;
    private static final int VERSIONS = 8;
    private static final int RECORDS_PER_VERSION = 40;
    private static final int UNREGISTERED_ID = 404;

    /** The one field of the key. The others are in the value's body. */
    private static final String CUSTOMER = "customer";

    private static final List<String> FIELDS = List.of("cents", "total", "at", "region", CUSTOMER);

    private final Admin admin = new Admin(CLUSTER.config(Map.of()));
    private Random random;

    /** The fields of each published record that are not null, by its number. */
    private final List<Map<String, Object>> published = new ArrayList<>();

    /** The numbers of the records whose schema is not registered. */
    private final Set<Integer> unreadable = new TreeSet<>();

    /** A filter, and its result for a record: null for unknown. */
    private record Condition(String text, Function<Map<String, Object>, Boolean> holds) {}

    @AfterEach
    void close() {
        admin.close();
    }

    @ParameterizedTest
    @EnumSource(names = {"SCHEMA_TYPE_AVRO", "SCHEMA_TYPE_PROTOBUF", "SCHEMA_TYPE_JSON"})
    void everySelectedRecordIsDeliveredOrADeadLetterAndNoOtherIs(SchemaType type) throws IOException {
        random = new Random(31 * SEED + type.getNumber());
        String topic = type.name().toLowerCase(Locale.ROOT);
        CLUSTER.createTopic(new NewTopic(topic, 1, 1));
        PaymentSchema schema = PaymentSchema.first(type);
        int id = register(topic, schema);
        Map<String, Condition> queues = new TreeMap<>();
        for (int i = 0; i < QUEUES; i++) {
            queues.put(topic + "-" + i, condition(2));
        }
        queues.forEach((queue, filter) -> admin.queues().createQueue(queue, new QueueSource(topic, filter.text)));

        try (var producer = new QueueClient(CLUSTER.address(1), topic)) {
            for (int version = 0; version < VERSIONS; version++) {
                publish(producer, schema, id);
                PaymentSchema next = schema.next(random);
                try {
                    id = register(topic, next);
                    schema = next;
                } catch (FlotillaException e) {
                    assertThat(e.error().code()).isEqualTo(ErrorCode.INCOMPATIBLE_SCHEMA);
                    assertThat(next.losesNames()).as("seed %d: %s", SEED, e).isTrue();
                }
            }
        }

        assertThat(schema.added()).as("versions after the first").isPositive();
        int selected = queues.entrySet().stream()
                .mapToInt(queue -> check(queue.getKey(), queue.getValue()))
                .sum();
        assertThat(selected).isBetween(1, QUEUES * published.size() - 1);
    }

    /** Returns the number of selected records. */
    private int check(String queue, Condition filter) {
        Set<Integer> selected = IntStream.range(0, published.size())
                .filter(number -> Boolean.TRUE.equals(filter.holds.apply(published.get(number))))
                .boxed()
                .collect(Collectors.toSet());
        try (var worker = new QueueClient(CLUSTER.address(1), queue)) {
            Set<Integer> delivered = drain(worker);
            Set<Integer> dead = deadLetters(worker);

            String context = "seed " + SEED + ", " + filter.text;
            assertThat(Sets.difference(selected, Sets.union(delivered, dead)))
                    .as("%s: selected, but skipped", context)
                    .isEmpty();
            assertThat(Sets.difference(delivered, selected))
                    .as("%s: delivered, but not selected", context)
                    .isEmpty();
            assertThat(Sets.difference(dead, unreadable))
                    .as("%s: readable, but a dead letter", context)
                    .isEmpty();
        }
        return selected.size();
    }

    private Set<Integer> drain(QueueClient worker) {
        Set<Integer> delivered = new TreeSet<>();
        var request = worker.request().clearGroup().clearTopics().addQueues(worker.name);
        Await.until("queue " + worker.name + " is empty", TIMEOUT, () -> {
            List<ReceivedRecord> jobs = worker.receive(request);
            if (!jobs.isEmpty()) {
                jobs.forEach(job -> delivered.add(number(job.getRecord())));
                worker.acknowledge(ACKNOWLEDGE_TYPE_ACCEPT, jobs);
            }
            QueueDescription queue = admin.queues().describeQueue(worker.name);
            return queue.depth().equals(OptionalLong.of(0)) && queue.deadLettering() == 0;
        });
        return delivered;
    }

    private static Set<Integer> deadLetters(QueueClient worker) {
        Set<Integer> dead = new TreeSet<>();
        var request = ReadRequest.newBuilder().setTopic(worker.name + ".dlq").setStopAtEnd(true);
        worker.stubs
                .streams()
                .read(request.build())
                .forEachRemaining(response -> response.getRecordsList().forEach(letter -> dead.add(number(letter))));
        return dead;
    }

    private static int number(ConsumedRecord record) {
        return record.getHeadersList().stream()
                .filter(header -> header.getKey().equals("number"))
                .mapToInt(header -> Integer.parseInt(header.getValue().toStringUtf8()))
                .findFirst()
                .orElseThrow();
    }

    private int register(String topic, PaymentSchema schema) {
        var request = RegisterSchemaRequest.newBuilder()
                .setSubject(topic + "-value")
                .setSchema(Schema.newBuilder().setType(schema.type()).setText(schema.text()));
        return admin.schemas().register(request.build()).getVersion().getId();
    }

    /** Some records are tombstones, have no body, are plain JSON, or name an unknown schema. */
    private void publish(QueueClient producer, PaymentSchema schema, int id) throws IOException {
        Stream.Builder<PublishRecord.Builder> records = Stream.builder();
        for (int i = 0; i < RECORDS_PER_VERSION; i++) {
            int kind = random.nextInt(12);
            Map<String, Object> body = kind < 2 ? null : payment();
            Object customer = draw(CUSTOMER);
            var record = PublishRecord.newBuilder()
                    .setKey(ByteString.copyFromUtf8("{\"customer\":" + customer + "}"))
                    .addHeaders(Header.newBuilder()
                            .setKey("number")
                            .setValue(ByteString.copyFromUtf8(Integer.toString(published.size()))));
            if (kind == 2) {
                String json = PaymentSchema.first(schema.type()).json(body, random);
                record.setValue(ByteString.copyFromUtf8("{\"score\":NaN," + json.substring(1)));
            } else if (kind == 3) {
                unreadable.add(published.size());
                record.setValue(schema.encode(UNREGISTERED_ID, body, random));
            } else if (kind != 0) {
                record.setValue(schema.encode(id, body, random));
            }
            Map<String, Object> fields = new TreeMap<>(body == null ? Map.of() : body);
            fields.put(CUSTOMER, customer);
            published.add(fields);
            records.add(record);
        }
        producer.publish(records.build());
    }

    private Map<String, Object> payment() {
        Map<String, Object> payment = new TreeMap<>();
        for (String field : FIELDS) {
            if (!field.equals(CUSTOMER) && random.nextInt(6) > 0) {
                payment.put(field, draw(field));
            }
        }
        return payment;
    }

    private Object draw(String field) {
        return switch (field) {
            case "cents" -> pick(List.of(0L, 1L << 53, Long.MIN_VALUE + 1)) + random.nextInt(-1, 2);
            case "total" -> BigDecimal.valueOf(random.nextInt(-2, 12), random.nextInt(0, 3));
            case "at" ->
                NEW_YEAR.plus(
                        random.nextInt(-2, 3), pick(List.of(ChronoUnit.MICROS, ChronoUnit.MILLIS, ChronoUnit.HOURS)));
            case "region" -> pick(List.of("", "eu", "eu-west", "us", "ü"));
            default -> random.nextInt(8, 12);
        };
    }

    private Condition condition(int depth) {
        return switch (depth == 0 ? 0 : random.nextInt(4)) {
            case 0 -> comparison(pick(FIELDS));
            case 1 -> not(condition(depth - 1));
            case 2 -> junction("AND", false, condition(depth - 1), condition(depth - 1));
            default -> junction("OR", true, condition(depth - 1), condition(depth - 1));
        };
    }

    private Condition comparison(String field) {
        String name = (field.equals(CUSTOMER) ? "$key." : "$value.body.") + field;
        String operator = pick(List.of("<", "<=", "=", "<>", ">=", ">", "IS NULL"));
        if (operator.equals("IS NULL")) {
            return new Condition(name + " IS NULL", record -> !record.containsKey(field));
        }
        Object literal = draw(field);
        return new Condition(name + " " + operator + " " + PaymentSchema.literal(literal, random), record -> {
            int order = record.containsKey(field) ? compare(record.get(field), literal) : 0;
            return record.containsKey(field) ? operator.contains(order < 0 ? "<" : order > 0 ? ">" : "=") : null;
        });
    }

    @SuppressWarnings("unchecked") // both were drawn for one field
    private static int compare(Object value, Object literal) {
        return ((Comparable<Object>) value).compareTo(literal);
    }

    private static Condition not(Condition inner) {
        return new Condition("NOT (" + inner.text + ")", record -> {
            Boolean holds = inner.holds.apply(record);
            return holds == null ? null : !holds;
        });
    }

    /** @param decisive the result of one side that decides the whole */
    private static Condition junction(String keyword, Boolean decisive, Condition left, Condition right) {
        return new Condition("(" + left.text + " " + keyword + " " + right.text + ")", record -> {
            Boolean first = left.holds.apply(record);
            Boolean second = right.holds.apply(record);
            if (decisive.equals(first) || decisive.equals(second)) {
                return decisive;
            }
            return (first == null || second == null) ? null : first;
        });
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }
}
