// An ordinary NestJS application with a controller and a gateway.
import { Controller, Get, Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import {
  ConnectedSocket, MessageBody, SubscribeMessage, WebSocketGateway, WebSocketServer, WsException,
} from '@nestjs/websockets';
import type { Namespace, Socket } from 'socket.io';

@WebSocketGateway({ namespace: 'news' })
class NewsGateway {
  @WebSocketServer() sockets!: Namespace;

  @SubscribeMessage('follow')
  async follow(@MessageBody() topic: string, @ConnectedSocket() socket: Socket) {
    if (topic === 'secret') throw new WsException('forbidden');
    await socket.join(topic);
    return topic;
  }
}

@Controller()
class NewsController {
  constructor(private readonly gateway: NewsGateway) {}

  @Get('goal')
  goal() {
    this.gateway.sockets.to('sports').emit('goal');
  }
}

@Module({ providers: [NewsGateway], controllers: [NewsController] })
class AppModule {}

NestFactory.create(AppModule, { logger: ['error'], forceCloseConnections: true }).then(async (app) => {
  process.once('SIGTERM', () => app.close());
  await app.listen(0, '127.0.0.1');
  console.log(`listening ${await app.getUrl()}`);
});
