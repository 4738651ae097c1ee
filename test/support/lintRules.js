/** lignum's own rules for oxlint. */
const isList = (node) => node?.type === "ArrayExpression" && node.elements.every((each) => each?.type !== "SpreadElement")

const oneDeclaration = {
  create: (context) => ({
    VariableDeclarator(node) {
      if (node.id.type !== "ArrayPattern" || !isList(node.init)) return
      context.report({ node, message: "Give each name a declaration of its own, beside its value." })
    }
  })
}

export default { meta: { name: "lignum" }, rules: { "one-declaration": oneDeclaration } }
