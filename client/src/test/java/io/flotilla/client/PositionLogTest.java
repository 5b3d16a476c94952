package io.flotilla.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.flotilla.client.fake.FakeCluster;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** What a consumer logs when its position is out of range. */
class PositionLogTest {
    private static final TopicPartition SONGS = new TopicPartition("songs", 0);

    private final FakeCluster cluster = new FakeCluster(1).topic(SONGS.topic(), 1);
    private final Logger log = (Logger) LoggerFactory.getLogger("io.flotilla.client.internal.fetch");
    private final ListAppender<ILoggingEvent> result = new ListAppender<>();

    @BeforeEach
    void listen() {
        result.start();
        log.setLevel(Level.INFO);
        log.addAppender(result);
        try (Producer producer = new Producer(Map.of("bootstrap.servers", cluster.bootstrap()))) {
            producer.send(ProducerRecord.of(SONGS.topic(), null, "value")).join();
        }
    }

    @AfterEach
    void stop() {
        log.detachAppender(result);
        cluster.close();
    }

    private Consumer consumerAt(long offset, String reset) {
        Consumer consumer = new Consumer(Map.of("bootstrap.servers", cluster.bootstrap(), "auto.offset.reset", reset));
        consumer.assign(List.of(SONGS));
        consumer.seek(SONGS, offset);
        return consumer;
    }

    @Test
    void automaticResetIsLoggedAtInfo() {
        try (Consumer consumer = consumerAt(5, "earliest")) {
            assertThat(consumer.poll(Duration.ofSeconds(30))).hasSize(1);
        }
        assertThat(result.list).singleElement().satisfies(event -> {
            assertThat(event.getLevel()).isEqualTo(Level.INFO);
            assertThat(event.getFormattedMessage()).contains("auto.offset.reset is EARLIEST");
        });
    }

    @Test
    void errorThrownFromPollIsNotAlsoLogged() {
        try (Consumer consumer = consumerAt(5, "none")) {
            assertThatThrownBy(() -> consumer.poll(Duration.ofSeconds(30))).hasMessageContaining("OFFSET_OUT_OF_RANGE");
        }
        assertThat(result.list).isEmpty();
    }
}
