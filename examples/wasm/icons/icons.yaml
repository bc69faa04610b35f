description: Simplify a logo, and render it in several sizes
params:
  type: object
  properties:
    sizes: {type: array, items: {type: integer, minimum: 1}, default: [16, 64, 512]}
tasks:
  simplify:
    task: usvg.main
    argv: [logo.svg, simple.svg]
    files:
      logo.svg: "${run.files['logo.svg']}"
    outputs: [simple.svg]
  render:
    map:
      over: ${params.sizes}
      do:
        task: resvg.main
        argv: [--width, "${item}", simple.svg, "icon-${item}.png"]
        files:
          simple.svg: "${tasks.simplify.files['simple.svg']}"
        outputs: ["icon-${item}.png"]
