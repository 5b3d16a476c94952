package io.flotilla.bench.drive;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Locale;
import java.util.Random;
import java.util.UUID;

/**
 * Generates click-stream events with unique IDs, recurring users and low-cardinality fields. At 400 bytes, zstd
 * compresses a batch of them about 5.5 times. Used by one thread.
 */
final class JsonEvents {
    private static final int USERS = 50_000;
    private static final String END = "\"}";

    private static final String[] TYPES = {"page_view", "page_view", "search", "add_to_cart", "checkout", "review"};
    private static final String[] COUNTRIES = {"US", "US", "DE", "GB", "FR", "BR", "IN", "JP", "CA", "NL", "AU"};
    private static final String[] CATEGORIES = {"books", "garden", "kitchen", "music", "outdoor", "shoes", "toys"};
    private static final String[] AGENTS = {
        "Mozilla/5.0 (Windows NT 10.0; Win64; x64) Chrome/131.0",
        "Mozilla/5.0 (iPhone; CPU iPhone OS 18_1) Safari/604.1",
        "Mozilla/5.0 (Linux; Android 14; Pixel 8) Chrome/130.0",
        "Mozilla/5.0 (X11; Linux x86_64; rv:133.0) Firefox/133.0"
    };
    private static final String[] WORDS = {
        "black",
        "cotton",
        "delivery",
        "discount",
        "gift",
        "large",
        "leather",
        "new",
        "portable",
        "sale",
        "set",
        "small",
        "steel",
        "waterproof",
        "wireless",
        "wooden"
    };

    private final Random random;
    private Instant time = Instant.parse("2025-01-01T00:00:00Z");

    JsonEvents(Random random) {
        this.random = random;
    }

    /** Returns an event of exactly {@code bytes} bytes, at least 400. Its last field is cut to fit. */
    byte[] next(int bytes) {
        time = time.plusMillis(random.nextInt(5));
        int user = random.nextInt(USERS);
        StringBuilder event = new StringBuilder(String.format(
                Locale.ROOT,
                "{\"event_id\":\"%s\",\"time\":\"%s\",\"type\":\"%s\",\"user_id\":%d,\"country\":\"%s\","
                        + "\"user_agent\":\"%s\",\"url\":\"https://shop.example/%s/%d\",\"price\":%d.99,"
                        + "\"currency\":\"USD\",\"quantity\":%d,\"logged_in\":%b,\"latency_us\":%d,\"query\":\"",
                new UUID(random.nextLong(), random.nextLong()),
                time,
                pick(TYPES),
                1_000_000 + user,
                COUNTRIES[user % COUNTRIES.length],
                AGENTS[user % AGENTS.length],
                pick(CATEGORIES),
                random.nextInt(5_000),
                random.nextInt(200),
                1 + random.nextInt(3),
                random.nextBoolean(),
                random.nextInt(400_000)));
        while (event.length() < bytes) {
            event.append(pick(WORDS)).append(' ');
        }
        event.setLength(bytes - END.length());
        return event.append(END).toString().getBytes(StandardCharsets.US_ASCII);
    }

    private String pick(String[] values) {
        return values[random.nextInt(values.length)];
    }
}
