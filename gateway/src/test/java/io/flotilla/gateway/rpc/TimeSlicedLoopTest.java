package io.flotilla.gateway.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.gateway.cluster.ManualLoop;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioDatagramChannel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.SocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class TimeSlicedLoopTest {
    private final EventLoopGroup group = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final ManualLoop clock = new ManualLoop();
    private final TimeSlicedLoop loop = new TimeSlicedLoop(group.next(), clock);

    @AfterEach
    void stop() {
        group.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
    }

    @Test
    void aRequestIsReadBetweenTwoTasksOfABacklog() throws Exception {
        var done = new AtomicInteger();
        var doneAtRequest = new CompletableFuture<Integer>();
        Channel server = new Bootstrap()
                .group(group)
                .channel(NioDatagramChannel.class)
                .handler(new SimpleChannelInboundHandler<Object>() {
                    @Override
                    protected void channelRead0(ChannelHandlerContext context, Object request) {
                        doneAtRequest.complete(done.get());
                    }
                })
                .bind(InetAddress.getLoopbackAddress(), 0)
                .sync()
                .channel();

        group.submit(() -> {
                    loop.execute(() -> send(server.localAddress()));
                    for (int stream = 0; stream < 1_000; stream++) {
                        loop.execute(() -> {
                            clock.pass(1);
                            done.incrementAndGet();
                        });
                    }
                })
                .sync();

        assertThat(doneAtRequest.get(30, TimeUnit.SECONDS)).isLessThan(10);
    }

    private static void send(SocketAddress target) {
        try (var socket = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
            socket.send(new DatagramPacket(new byte[1], 1, target));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void tasksRunAfterTheEventLoopHasStopped() {
        var ran = new AtomicInteger();
        var unused = group.submit(() -> {
            loop.execute(ran::incrementAndGet);
            var unusedStop = group.shutdownGracefully(0, 0, TimeUnit.SECONDS);
        });
        group.terminationFuture().syncUninterruptibly();

        loop.execute(ran::incrementAndGet);

        assertThat(ran).hasValue(2);
    }
}
