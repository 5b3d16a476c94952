package io.flotilla.server.http;

import io.flotilla.broker.request.network.ClientSecurity;
import io.flotilla.model.time.Clock;
import io.netty.channel.Channel;
import java.util.function.Consumer;

/**
 * How the HTTP listener secures its connections.
 *
 * @param tls adds TLS to an empty pipeline, if the listener uses it
 */
public record HttpSecurity(Consumer<Channel> tls, ClientSecurity clients) {
    /** No TLS and no authentication. */
    public static HttpSecurity none(Clock clock) {
        return new HttpSecurity(channel -> {}, ClientSecurity.none(clock));
    }
}
