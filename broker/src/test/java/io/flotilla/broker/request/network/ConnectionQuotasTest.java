package io.flotilla.broker.request.network;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.broker.request.security.ClientQuotas;
import io.flotilla.model.time.SystemClock;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ConnectionQuotasTest {
    private static final int GREETING = 7;

    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private Channel listener;

    @AfterEach
    void stop() {
        loop.shutdownGracefully(0, 10, TimeUnit.SECONDS).syncUninterruptibly();
    }

    @Test
    void atTheLimitANewConnectionWaitsUntilAnotherCloses() throws IOException {
        ConnectionQuotas quotas = listen(1, 10);
        try (Socket first = connect();
                Socket second = connect()) {
            assertThat(first.getInputStream().read()).isEqualTo(GREETING);
            assertThat(listener.config().isAutoRead()).isFalse();
            assertThat(quotas.open()).isEqualTo(1);
            first.shutdownOutput();
            assertThat(second.getInputStream().read()).isEqualTo(GREETING);
            assertThat(quotas.open()).isEqualTo(1);
        }
    }

    @Test
    void listenersShareTheLimit() throws IOException {
        ConnectionQuotas quotas = listen(1, 10);
        Channel other = bind(quotas);
        try (Socket first = connect()) {
            assertThat(first.getInputStream().read()).isEqualTo(GREETING);
            assertThat(other.config().isAutoRead()).isFalse();
            listener = other;

            try (Socket second = connect()) {
                first.shutdownOutput();
                assertThat(second.getInputStream().read()).isEqualTo(GREETING);
            }
        }
    }

    @Test
    void aConnectionOverTheLimitOfItsAddressIsClosed() throws IOException {
        ConnectionQuotas quotas = listen(10, 1);
        try (Socket first = connect();
                Socket second = connect()) {
            assertThat(first.getInputStream().read()).isEqualTo(GREETING);
            assertThat(second.getInputStream().read()).isEqualTo(-1);
            assertThat(quotas.rejected()).isEqualTo(1);
        }
    }

    @Test
    void raisingTheLimitAdmitsAWaitingConnection() throws IOException {
        ConnectionQuotas quotas = listen(1, 10);
        try (Socket first = connect();
                Socket second = connect()) {
            assertThat(first.getInputStream().read()).isEqualTo(GREETING);
            loop.execute(() -> quotas.configure(new ConnectionQuotas.Limits(2, 10, Map.of())));
            assertThat(second.getInputStream().read()).isEqualTo(GREETING);
        }
    }

    @Test
    void theFirstDynamicLimitsAlsoApplyToEarlierConnections() throws IOException {
        ConnectionQuotas quotas = listen(10, 10);
        try (Socket early = connect()) {
            assertThat(early.getInputStream().read()).isEqualTo(GREETING);
            loop.execute(() ->
                    quotas.configure(new ConnectionQuotas.Limits(10, 10, Map.of(InetAddress.getLoopbackAddress(), 0))));
            assertThat(early.getInputStream().read()).isEqualTo(-1);
        }
    }

    private ConnectionQuotas listen(int max, int maxPerIp) {
        ConnectionQuotas quotas = new ConnectionQuotas(
                new ConnectionQuotas.Limits(max, maxPerIp, Map.of()),
                0,
                new ClientQuotas(Optional::empty, new SystemClock()),
                new SystemClock());
        listener = bind(quotas);
        return quotas;
    }

    private Channel bind(ConnectionQuotas quotas) {
        return new ServerBootstrap()
                .group(loop)
                .channel(NioServerSocketChannel.class)
                .handler(quotas)
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel connection) {
                        var unused = connection.writeAndFlush(Unpooled.wrappedBuffer(new byte[] {GREETING}));
                    }
                })
                .bind(InetAddress.getLoopbackAddress(), 0)
                .syncUninterruptibly()
                .channel();
    }

    private Socket connect() throws IOException {
        Socket socket = new Socket();
        socket.setSoTimeout(60_000);
        socket.connect(listener.localAddress());
        return socket;
    }
}
